import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { linKv } from "../../../../src/challenges/lin-kv/challenge.ts"
import { KeyValue } from "../../../../src/protocol/Services.ts"
import { Durability } from "../../../../src/services/Storage.ts"
import * as Simulation from "../../../run/Simulation.ts"

const synced = (strategy: string) =>
  Layer.provide(linKv.strategies[strategy]!.layer, Layer.succeed(Durability, "synced"))

describe.each(["raft", "leases"])("a store over Raft: %s", (strategy) => {
  it.effect("returns a written value on every node, even after all nodes crash at once", () =>
    Simulation.run(synced(strategy), { size: 3 }, ({ nodes }) =>
      Effect.gen(function* () {
        yield* nodes[0].call(KeyValue.write, { key: "a", value: [1] })
        yield* nodes[1].call(KeyValue.cas, { key: "a", from: [1], to: 2 })
        assert.strictEqual((yield* nodes[2].call(KeyValue.read, { key: "a" })).value, 2)
        yield* Effect.forEach(nodes, (node) => node.crash)
        yield* Effect.forEach(nodes, (node) => node.restart, { concurrency: "unbounded" })
        for (const node of nodes) {
          assert.strictEqual((yield* node.call(KeyValue.read, { key: "a" })).value, 2)
        }
      })
    )
  )

  it.effect("refuses a compare-and-set if the value differs or the key is missing", () =>
    Simulation.run(synced(strategy), { size: 3 }, ({ nodes }) =>
      Effect.gen(function* () {
        const cas = (node: number) => Effect.flip(nodes[node]!.call(KeyValue.cas, { key: "a", from: 1, to: 2 }))
        assert.strictEqual((yield* cas(0))._tag, "KeyDoesNotExist")
        assert.strictEqual((yield* Effect.flip(nodes[1].call(KeyValue.read, { key: "a" })))._tag, "KeyDoesNotExist")
        yield* nodes[1].call(KeyValue.write, { key: "a", value: 3 })
        assert.strictEqual((yield* cas(2))._tag, "PreconditionFailed")
      })
    )
  )

  it.effect("fails with a definite error on an isolated node, and serves the majority within two seconds", () =>
    Simulation.run(synced(strategy), { size: 3 }, ({ heal, nodes, partition }) =>
      Effect.gen(function* () {
        yield* nodes[0].call(KeyValue.write, { key: "a", value: 1 })
        // The first node begins as the leader.
        yield* partition([nodes[0]], [nodes[1], nodes[2]])
        yield* Effect.sleep("2 seconds")
        yield* nodes[1].call(KeyValue.write, { key: "a", value: 2 }).pipe(Effect.timeout("100 millis"))
        assert.strictEqual(
          (yield* Effect.flip(nodes[0].call(KeyValue.read, { key: "a" })))._tag,
          "TemporarilyUnavailable"
        )
        yield* heal
        yield* Effect.sleep("1 second")
        assert.strictEqual((yield* nodes[0].call(KeyValue.read, { key: "a" })).value, 2)
      })
    )
  )
})
