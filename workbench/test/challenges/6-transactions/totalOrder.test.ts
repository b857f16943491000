import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Schedule } from "effect"
import { challenge6c } from "../../../../src/challenges/6-transactions/challenge.ts"
import { Txn } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../../run/Simulation.ts"

const { layer } = challenge6c.strategies["total-order"]!

describe("transactions that are totally ordered by the store", () => {
  it.effect.each(["0", "1", "2", "3", "4"])(
    "are recovered within 10 s by a node that restarts after 200 of them, at 30 % message loss, seed %s",
    (seed) =>
      Simulation.run(
        layer,
        { size: 2, seed },
        Effect.fnUntraced(function* ({ faults, nodes: [node] }) {
          for (const value of Array.range(1, 200)) {
            yield* node.call(Txn.txn, { txn: [["w", value % 50, value]] })
          }
          yield* node.crash
          yield* faults({ loss: 0.3 })
          const read = node.call(Txn.txn, { txn: [["r", 0, null]] })
          const [took, { txn }] = yield* Effect.timed(
            Effect.andThen(node.restart, Effect.retry(read, Schedule.recurs(10)))
          )
          assert.deepStrictEqual(txn, [["r", 0, 200]])
          assert.isAtMost(Duration.toMillis(took), 10_000)
        })
      )
  )
})
