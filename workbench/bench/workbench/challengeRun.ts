/** Measures the cost of a challenge's run in this process, with its official flags and default strategy. */
import { Effect, Layer, Option, Record } from "effect"
import { type Challenge, findStrategy } from "../../../src/challenges/Challenge.ts"
import { testOptions } from "../../plan/test-flags/TestFlags.ts"
import { testFlags, type TestFlags } from "../../plan/test-flags/TestFlags.ts"
import { Durability } from "../../../src/services/storage/Storage.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as RunFolder from "../../stored-runs/RunFolder.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Yardstick from "../Yardstick.ts"

/** CPU milliseconds of one run and of a yardstick measured beside it, and the size of the run. */
export interface ChallengeRun {
  readonly simulate: number
  readonly check: number
  readonly store: number
  readonly yardstick: number
  /** Messages sent and received, operations begun and ended. */
  readonly events: number
  readonly simulatedSeconds: number
}

const noFlags = { ...Record.map(testFlags, () => Option.none()), strict: false } as unknown as TestFlags

/** Runs a challenge once, and stores it in a folder that is then removed. */
export const challengeRun = Effect.fnUntraced(function* (challenge: Challenge, seed: number, directory: string) {
  const { flags, limits, workload } = challenge
  const options = testOptions(noFlags, flags, seed)
  const layer = Layer.provide(findStrategy(challenge)!.layer, Layer.succeed(Durability, "memory"))
  const [yardstick, run] = yield* Yardstick.beside(
    Effect.gen(function* () {
      const [simulate, record] = yield* Yardstick.cpuMillis(InProcessTest.run(layer, workloads[workload], options))
      const [check, result] = yield* Yardstick.cpuMillis(
        Effect.sync(() => judge(workload, options, record, { limits }))
      )
      const folder = yield* RunFolder.makeFolder(directory, workload, seed)
      const [store] = yield* Yardstick.cpuMillis(RunFolder.write(folder, record, result))
      yield* RunFolder.removeFolder(folder)
      return {
        simulate,
        check,
        store,
        events: record.journal.length + record.history.length,
        simulatedSeconds: (record.history.at(-1)?.time ?? 0) / 1e9
      }
    })
  )
  return { ...run, yardstick } satisfies ChallengeRun
})
