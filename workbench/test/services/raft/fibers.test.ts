import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"

const { layer } = find("5c")!.strategies["raft"]!

const concurrently = <E>(call: (index: number) => Effect.Effect<unknown, E>) =>
  Effect.forEach([0, 1, 2, 3], (index) => Effect.isSuccess(call(index)), { concurrency: "unbounded" })

describe("Raft with random orders of fibers", () => {
  it.effect.each(["commands", "reads"])("answers all %s that arrive at the same time", (kind) =>
    Effect.forEach(["1", "2", "3", "4", "5", "6", "7", "8"], (seed) =>
      Simulation.run(layer, { size: 2, latency: "1 millis", fibers: "random", seed }, ({ nodes }) =>
        Effect.gen(function* () {
          yield* Effect.sleep("3 seconds")
          for (let round = 0; round < 20; round++) {
            const node = nodes[round % 2]!
            const answered = yield* concurrently((msg) =>
              kind === "commands"
                ? node.connect().call(Kafka.send, { key: "a", msg })
                : node.connect().call(Kafka.list_committed_offsets, { keys: ["a"] })
            )
            assert.notInclude(answered, false, `seed ${seed}`)
          }
        })
      )
    )
  )
})
