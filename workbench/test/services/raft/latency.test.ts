import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import { KeyValue } from "../../../../src/protocol/Services.ts"
import * as Simulation from "../../../run/Simulation.ts"

const { layer } = find("lin-kv")!.strategies["raft"]!

describe("Raft with 100 ms a hop, where a message waits for the one that is due before it", () => {
  it.effect("takes one round trip for each write at the leader, beside the writes of another client", () =>
    Simulation.run(layer, { size: 2, latency: "100 millis", network: "maelstrom", seed: "1" }, ({ nodes }) =>
      Effect.gen(function* () {
        yield* Effect.sleep("3 seconds")
        const writes = [0, 30].map((delay) => {
          const write = Effect.timed(nodes[0]!.connect().call(KeyValue.write, { key: 1, value: 2 }))
          return Effect.delay(Effect.replicateEffect(write, 10), delay)
        })
        const timed = yield* Effect.all(writes, { concurrency: "unbounded" })
        const millis = timed.map((ofClient) => ofClient.slice(1).map(([duration]) => Duration.toMillis(duration)))
        assert.deepStrictEqual(millis.flat(), Array.replicate(200, 18))
      })
    )
  )
})
