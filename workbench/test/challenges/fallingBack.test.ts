import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Random, type Schema } from "effect"
import { challenge5b } from "../../../src/challenges/5-log/challenge.ts"
import * as totalOrder from "../../../src/challenges/6-transactions/alternatives/totalOrder.ts"
import { KeyDoesNotExist, PreconditionFailed, type RpcError, Timeout } from "../../../src/protocol/RpcError.ts"
import { Kafka, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { fromStore, LinKv } from "../../../src/services/kv/Kv.ts"
import { Reconnections } from "../../../src/services/kv/Store.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { same } from "../../data/JsonValue.ts"
import * as Simulation from "../../run/Simulation.ts"

/** A `lin-kv` that can return with an older state. As on NATS, its nodes reconnect, and requests in flight fail. */
const makeStore = () => {
  let values = new Map<string, Schema.Json>()
  let reconnections = 0
  const hop = Effect.flatMap(Random.nextIntBetween(0, 3), Effect.sleep)
  const request = Effect.fnUntraced(function* <A>(handle: () => Effect.Effect<A, RpcError>) {
    const sentOn = reconnections
    const travel = Effect.filterOrFail(
      hop,
      () => reconnections === sentOn,
      () => new Timeout({ text: "the connection was lost" })
    )
    yield* travel
    const answer = yield* Effect.exit(handle())
    yield* travel
    return yield* answer
  })
  const absent = Effect.fail(new KeyDoesNotExist({ text: "key does not exist" }))
  const get = (key: Schema.Json) => values.get(JSON.stringify(key))
  const set = (key: Schema.Json, value: Schema.Json) => Effect.sync(() => void values.set(JSON.stringify(key), value))
  const kv = fromStore("lin-kv", {
    read: (key) => request(() => (get(key) === undefined ? absent : Effect.succeed(get(key)!))),
    write: (key, value) => request(() => set(key, value)),
    cas: (key, { create, from, to }) =>
      request(() => {
        if (get(key) === undefined) {
          return create === true ? set(key, to) : absent
        }
        return same(get(key), from) ? set(key, to) : Effect.fail(new PreconditionFailed({ text: "another value" }))
      })
  })
  return {
    provide: (layer: NodeLayer) =>
      Layer.provide(layer, [Layer.succeed(LinKv, kv), Layer.succeed(Reconnections, () => reconnections)]),
    /** Copies the store, and returns the function that brings the copy back. */
    backUp: () => {
      const copy = new Map(values)
      return () => {
        values = copy
        reconnections += 1
      }
    }
  }
}

const poll = (node: Simulation.SimulatedNode) =>
  Effect.map(node.call(Kafka.poll, { offsets: { k: 0 } }), ({ msgs }) => msgs["k"] ?? [])

const seeds = ["1", "2", "3"]

describe.each(["sharded", "leader", "cas"])("5b %s, whose store falls back", (strategy) => {
  const { layer } = challenge5b.strategies[strategy]!

  it.effect.each(seeds)("keeps every record that it acknowledges afterwards, once: seed %s", (seed) => {
    const store = makeStore()
    return Simulation.run(
      store.provide(layer),
      { size: 3, latency: 1, seed },
      Effect.fnUntraced(function* ({ heal, nodes, partition }) {
        let sent = 0
        let kept: Array<readonly [number, Schema.Json]> = []
        const send = (node: Simulation.SimulatedNode) =>
          Effect.suspend(() => {
            const msg = sent++
            return Effect.map(node.call(Kafka.send, { key: "k", msg }), ({ offset }) => kept.push([offset, msg]))
          })
        const sendSome = (node: Simulation.SimulatedNode, min: number, max: number) =>
          Effect.flatMap(Random.nextIntBetween(min, max), (count) =>
            Effect.replicateEffect(Effect.ignore(send(node)), count)
          )

        // Nodes that reach no peer read and extend the log in the store themselves.
        yield* partition(...nodes.map((node) => [node]))
        const [writer, reader, late] = yield* Random.shuffle(nodes)
        yield* sendSome(writer!, 0, 20)
        const restore = store.backUp()
        const backedUp = [...kept]
        yield* sendSome(writer!, 65, 80)
        yield* Effect.forEach(nodes, poll)

        const fallBack = Effect.sync(() => {
          restore()
          kept = backedUp
        })
        const soon = yield* Random.nextIntBetween(0, 20)
        yield* Effect.all([sendSome(writer!, 5, 10), Effect.delay(fallBack, soon)], { concurrency: 2 })
        yield* send(reader!)
        // Other nodes may have used all lost numbers again before a node writes.
        yield* sendSome(reader!, 0, 100)
        yield* send(late!)
        yield* Effect.sleep("3 seconds")

        yield* heal
        for (const node of nodes) {
          yield* Effect.andThen(node.crash, node.restart)
        }
        const records = yield* poll(reader!)
        assert.includeDeepMembers([...records], kept)
        assert.lengthOf(Array.dedupe(records.map(([, msg]) => msg)), records.length)
      })
    )
  })

  it.effect("stores a lost commit again when a client repeats it", () => {
    const store = makeStore()
    return Simulation.run(
      store.provide(layer),
      { size: 1 },
      Effect.fnUntraced(function* ({ nodes: [node] }) {
        const restore = store.backUp()
        yield* node.call(Kafka.commit_offsets, { offsets: { k: 7 } })
        restore()
        yield* node.call(Kafka.commit_offsets, { offsets: { k: 7 } })
        yield* Effect.andThen(node.crash, node.restart)
        assert.deepStrictEqual(yield* node.call(Kafka.list_committed_offsets, { keys: ["k"] }), { offsets: { k: 7 } })
      })
    )
  })
})

describe("transactions in a total order, whose store falls back", () => {
  it.effect("read the writes that were acknowledged afterwards, and not the lost writes", () => {
    const store = makeStore()
    return Simulation.run(
      store.provide(totalOrder.layer),
      { size: 2 },
      Effect.fnUntraced(function* ({ nodes: [one, other] }) {
        const restore = store.backUp()
        yield* Effect.forEach([1, 2], (value) => one.call(Txn.txn, { txn: [["w", 0, value]] }))
        restore()
        yield* other.call(Txn.txn, { txn: [["w", 0, 3]] })
        assert.deepStrictEqual(yield* one.call(Txn.txn, { txn: [["r", 0, null]] }), { txn: [["r", 0, 3]] })
      })
    )
  })
})
