import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer } from "effect"
import { challenge3a, challenge3e } from "../../../src/challenges/3-broadcast/challenge.ts"
import { challenge4 } from "../../../src/challenges/4-counter/challenge.ts"
import { challenge5a, challenge5c } from "../../../src/challenges/5-log/challenge.ts"
import { challenge6a, challenge6c } from "../../../src/challenges/6-transactions/challenge.ts"
import { Broadcast, Counter, Kafka, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { Durability, type DurabilityLevel } from "../../../src/services/storage/Storage.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as Simulation from "../../run/Simulation.ts"

const at = (level: DurabilityLevel, layer: NodeLayer) => Layer.provide(layer, Layer.succeed(Durability, level))

/** All nodes crash at the moment when the first node acknowledges a write, and restart a second later. */
const crashAll = Effect.fnUntraced(function* ({ nodes }: Simulation.SimulatedCluster) {
  yield* Effect.forEach(nodes, (node) => node.crash)
  yield* Effect.sleep("1 second")
  yield* Effect.forEach(nodes, (node) => node.restart, { concurrency: "unbounded" })
  yield* Effect.sleep("5 seconds")
})

/** For each challenge: a write to the first node, and a read that shows whether the node has kept it. */
const keepers: {
  readonly [name: string]: {
    readonly layer: NodeLayer
    readonly size: number
    readonly keep: (cluster: Simulation.SimulatedCluster) => Effect.Effect<unknown, unknown>
    readonly kept: (cluster: Simulation.SimulatedCluster) => Effect.Effect<unknown, unknown>
    readonly expected: unknown
  }
} = {
  ...Object.fromEntries(
    [
      ["3a", challenge3a.strategies["single-node"]!.layer, 1] as const,
      ["3e", challenge3e.strategies["hub-300"]!.layer, 3] as const
    ].map(([name, layer, size]) => [
      name,
      {
        layer,
        size,
        keep: ({ nodes }) => nodes[0]!.call(Broadcast.broadcast, { message: 7 }),
        kept: ({ nodes }) => Effect.map(nodes.at(-1)!.call(Broadcast.read, {}), ({ messages }) => messages),
        expected: [7]
      }
    ])
  ),
  ...Object.fromEntries(
    ["crdt", "deltas"].map((name) => [
      `4 ${name}`,
      {
        layer: challenge4.strategies[name]!.layer,
        size: 3,
        keep: ({ nodes }) => nodes[0]!.call(Counter.add, { delta: 7 }),
        kept: ({ nodes }) => Effect.map(nodes.at(-1)!.call(Counter.read, {}), ({ value }) => value),
        expected: 7
      }
    ])
  ),
  "5a": {
    layer: challenge5a.strategies["in-memory"]!.layer,
    size: 1,
    keep: ({ nodes }) =>
      Effect.andThen(
        nodes[0]!.call(Kafka.send, { key: "k", msg: 7 }),
        nodes[0]!.call(Kafka.commit_offsets, { offsets: { k: 0 } })
      ),
    kept: ({ nodes }) =>
      Effect.all([
        Effect.map(nodes[0]!.call(Kafka.poll, { offsets: { k: 0 } }), ({ msgs }) => msgs),
        Effect.map(nodes[0]!.call(Kafka.list_committed_offsets, { keys: ["k"] }), ({ offsets }) => offsets)
      ]),
    expected: [{ k: [[0, 7]] }, { k: 0 }]
  },
  "5c replicated": {
    layer: challenge5c.strategies["replicated"]!.layer,
    size: 3,
    keep: ({ nodes }) => nodes[0]!.call(Kafka.send, { key: "k", msg: 7 }),
    kept: ({ nodes }) =>
      Effect.map(nodes.at(-1)!.call(Kafka.poll, { offsets: { k: 0 } }), ({ msgs }) => msgs["k"]?.map(([, msg]) => msg)),
    expected: [7]
  },
  ...Object.fromEntries(
    [
      ["6a", challenge6a.strategies["local"]!.layer, 1] as const,
      ["6c", challenge6c.strategies["replicated"]!.layer, 3] as const
    ].map(([name, layer, size]) => [
      name,
      {
        layer,
        size,
        keep: ({ nodes }) => nodes[0]!.call(Txn.txn, { txn: [["w", 1, 7]] }),
        kept: ({ nodes }) => Effect.map(nodes.at(-1)!.call(Txn.txn, { txn: [["r", 1, null]] }), ({ txn }) => txn),
        expected: [["r", 1, 7]]
      }
    ])
  )
}

describe("a read that waits for its result to be synced", () => {
  for (const [name, layer] of [
    ["3a", challenge3a.strategies["single-node"]!.layer],
    ["3e", challenge3e.strategies["hub-300"]!.layer]
  ] as const) {
    it.effect(`does not return data that arrived during the wait: ${name}`, () =>
      Simulation.run(at("synced", layer), { size: 1 }, ({ nodes }) =>
        Effect.gen(function* () {
          const client = nodes[0]!
          const tell = (message: number) =>
            Effect.forkChild(client.call(Broadcast.broadcast, { message }), { startImmediately: true })
          yield* tell(1)
          const read = yield* Effect.forkChild(client.call(Broadcast.read, {}), { startImmediately: true })
          yield* tell(2)
          assert.deepStrictEqual((yield* Fiber.join(read)).messages, [1])
        })
      )
    )
  }
})

describe("a replicated counter", () => {
  for (const name of ["crdt", "deltas"]) {
    it.effect(`does not decrease after a crash: ${name}`, () =>
      Simulation.run(at("replicated", challenge4.strategies[name]!.layer), { size: 3 }, ({ nodes: [first, second] }) =>
        Effect.gen(function* () {
          yield* first.call(Counter.add, { delta: 7 })
          assert.strictEqual((yield* second.call(Counter.read, {})).value, 7)
          yield* second.crash
          yield* second.restart
          assert.strictEqual((yield* second.call(Counter.read, {})).value, 7)
        })
      )
    )
  }
})

describe("a write", () => {
  for (const [name, { expected, keep, kept, layer, size }] of Object.entries(keepers)) {
    it.effect(`survives a simultaneous crash of all nodes if it was synced: ${name}`, () =>
      Simulation.run(at("synced", layer), { size }, (cluster) =>
        Effect.gen(function* () {
          // Nodes that have just started ask each other for items, which would spread the write.
          yield* Effect.sleep("5 seconds")
          yield* keep(cluster)
          yield* crashAll(cluster)
          assert.deepStrictEqual(yield* kept(cluster), expected)
        })
      )
    )

    it.effect(`is lost if it was only in memory and all nodes crash: ${name}`, () =>
      Simulation.run(layer, { size }, (cluster) =>
        Effect.gen(function* () {
          yield* keep(cluster)
          yield* crashAll(cluster)
          assert.notDeepEqual(yield* kept(cluster), expected)
        })
      )
    )

    if (size > 1) {
      it.effect(`survives the permanent loss of the acknowledging node if it was replicated: ${name}`, () =>
        Simulation.run(at("replicated", layer), { size }, (cluster) =>
          Effect.gen(function* () {
            yield* Effect.sleep("5 seconds")
            yield* keep(cluster)
            yield* cluster.nodes[0]!.crash
            yield* Effect.sleep("10 seconds")
            assert.deepStrictEqual(yield* kept(cluster), expected)
          })
        )
      )

      it.effect(`fails with an indefinite error after four seconds if no other node confirms it: ${name}`, () =>
        Simulation.run(at("replicated", layer), { size }, (cluster) =>
          Effect.gen(function* () {
            yield* Effect.sleep("5 seconds")
            yield* Effect.forEach(cluster.nodes.slice(1), (node) => node.crash)
            const began = yield* Clock.currentTimeMillis
            const error = yield* Effect.flip(keep(cluster))
            assert.propertyVal(error, "_tag", "Timeout")
            assert.strictEqual((yield* Clock.currentTimeMillis) - began, 4000)
          })
        )
      )
    }
  }
})
