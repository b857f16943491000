import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { linKv } from "../../../../src/challenges/lin-kv/challenge.ts"
import { StepOfServer } from "../../../../src/services/raft/Raft.ts"
import { Durability } from "../../../../src/services/storage/Storage.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { mistakes } from "../../../../test/support/services/raft/mistakes.ts"
import { run } from "../../support/challenges/runs.ts"

/** Cuts that follow each other so quickly that leaders seldom stay for long. */
const options = {
  nodeCount: 3,
  concurrency: 6,
  rate: 60,
  timeLimit: "15 seconds",
  nemesis: ["partition"],
  nemesisInterval: "2 seconds",
  recovery: "3 seconds",
  latency: "5 millis",
  latencyDist: "exponential"
} as const

/** Clients take turns. Maelstrom's draw sends most reads and writes to n0, which hides a stale leader elsewhere. */
const workload: AnyWorkload = {
  ...workloads["lin-kv"],
  generator: (options, random) => ({ ...workloads["lin-kv"].generator(options, random), chooseClients: undefined })
}

/**
 * The mistakes that show without a crash at the worst moment, and how they show: to the checker, or to a server's own
 * invariants. For the others see `test/services/raft`. The search begins with a seed that is known to show the mistake.
 */
const visible = [
  ["a read from a stale leader", "fits nowhere", 5],
  ["a log that is not truncated on conflict", "fits nowhere", 10],
  ["an answer before commit", "Broken invariant: a committed entry is never replaced", 5]
] as const

describe("a store over a Raft with a planted bug", () => {
  for (const [mistake, reason, firstSeed] of visible) {
    it.effect(`is found to be wrong within 50 seeds: ${mistake}`, () =>
      Effect.gen(function* () {
        const layer = linKv.strategies["raft"]!.layer.pipe(
          Layer.provide([Layer.succeed(Durability, "synced"), Layer.succeed(StepOfServer, mistakes[mistake]!)])
        )
        const isFound = (seed: number) =>
          run(layer, "lin-kv", { ...options, seed: String(seed) }, { workload }).pipe(
            Effect.map(({ problems }) => problems.some((problem) => problem.includes(reason))),
            Effect.catchTag("NodeFailed", ({ text }) => Effect.succeed(text.includes(reason)))
          )
        const seeds = Array.from({ length: 50 }, (_, index) => ((firstSeed - 1 + index) % 50) + 1)
        assert.isTrue(Option.isSome(yield* Effect.findFirst(seeds, isFound)))
      })
    )
  }
})
