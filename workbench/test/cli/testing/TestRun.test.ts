import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, Fiber, FileSystem, Stream, SubscriptionRef } from "effect"
import type { TestPlan } from "../../../plan/TestPlan.ts"
import * as TestRun from "../../../cli/testing/TestRun.ts"
import { notStarted } from "../../../run/TestProgram.ts"
import * as TestOptions from "../../../run/TestOptions.ts"
import { CpuTime } from "../../../world/time/CpuTime.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"

const plan: TestPlan = {
  challenge: "3b",
  workload: "broadcast",
  nodes: { kind: "layer", strategy: "flood" },
  options: TestOptions.make({ nodeCount: 5, concurrency: 5, nemesis: ["partition"], timeLimit: "20 seconds" }),
  limits: null,
  strict: false
}

layer(NodeServices.layer, { excludeTestServices: true })("a run that is being shrunk", (it) => {
  it.effect("is stored with the smallest run so far if shrinking is interrupted", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const directory = yield* temporaryDirectory
      const progress = yield* SubscriptionRef.make(notStarted)
      const output = { directory, keep: "all", shrink: true } as const
      const run = yield* Effect.forkChild(Effect.provideService(TestRun.run(plan, output, progress), CpuTime, () => 0))
      yield* SubscriptionRef.changes(progress).pipe(
        Stream.filter(({ smallest }) => smallest?.operations === 1),
        Stream.runHead
      )
      yield* Fiber.interrupt(run)
      const results = JSON.parse(yield* fs.readFileString(`${directory}/latest/results.json`))
      assert.deepInclude(results, { challenge: "3b", valid: false })
      assert.deepInclude(results.smallest, { name: "lost", operations: 1, isMinimal: false })
      const smallest = JSON.parse(yield* fs.readFileString(`${directory}/latest/smallest/results.json`))
      assert.deepInclude(smallest.options.operations, { time: 0, client: 0, f: "broadcast", value: 0 })
    })
  )

  it.effect("has no smallest run if it had no operations", () =>
    Effect.gen(function* () {
      const output = { directory: yield* temporaryDirectory, keep: "all", shrink: true } as const
      const report = yield* TestRun.run({ ...plan, options: { ...plan.options, operations: [] } }, output)
      assert.deepInclude(report, { valid: false })
      assert.notProperty(report, "smallest")
    })
  )
})
