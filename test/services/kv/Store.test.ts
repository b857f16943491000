import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Option, Schema } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import { LinKv } from "../../../src/services/kv/Kv.ts"
import { LinTso } from "../../../src/services/kv/LinTso.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import { TestTransport } from "../../../src/services/transport/TestTransport.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { increment } from "../../support/services/counters.ts"
import { RpcServer } from "../../../src/protocol/Rpcs.ts"

const Count = Rpc.make("count", { reply: { count: Schema.Int } })

/** Counts its requests in the linearizable store, however that is implemented. */
const counting = Layer.effectDiscard(
  Effect.gen(function* () {
    const counters = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
    yield* (yield* RpcServer).handle(Count, () => Effect.map(counters.update("all", increment), (count) => ({ count })))
  })
)

/** The count of a second node, after a first node has counted. */
const countTwice = Effect.fnUntraced(function* (store: Layer.Layer<LinKv>) {
  const cluster = yield* TestCluster.start(Layer.provide(counting, store))
  yield* cluster.call("n0", Count, {})
  const { count } = yield* cluster.call("n1", Count, {})
  assert.deepStrictEqual(cluster.sent, [])
  return count
})

describe("a store in memory", () => {
  it.effect("reads, writes, creates, and compares by value", () =>
    Effect.gen(function* () {
      const store = (yield* LinKv).collection({
        key: Schema.Struct({ shard: Schema.Int }),
        value: Schema.Array(Schema.Int)
      })
      const [one, two] = [{ shard: 1 }, { shard: 2 }]
      assert.strictEqual((yield* Effect.flip(store.read(one)))._tag, "KeyDoesNotExist")
      assert.strictEqual((yield* Effect.flip(store.cas(one, [], [1])))._tag, "KeyDoesNotExist")
      yield* store.createIfNotExists(one, [1])
      yield* store.createIfNotExists(one, [1])
      assert.strictEqual((yield* Effect.flip(store.createIfNotExists(one, [2])))._tag, "KeyAlreadyExists")
      assert.strictEqual((yield* Effect.flip(store.cas(one, [2], [3])))._tag, "PreconditionFailed")
      yield* store.cas(one, [1], [1, 2])
      yield* store.write(two, [7])
      assert.deepStrictEqual(yield* Effect.forEach([one, two], store.read), [[1, 2], [7]])
      assert.deepStrictEqual(yield* store.readOption({ shard: 3 }), Option.none())
    }).pipe(Effect.provide(LinKv.layerMemory))
  )

  it.effect("is not affected by mutations of written or returned objects", () =>
    Effect.gen(function* () {
      const store = (yield* LinKv).collection({ key: Schema.Json, value: Schema.Json })
      const written = { list: [1] }
      yield* store.write("a", written)
      written.list.push(2)
      assert.deepStrictEqual(yield* store.read("a"), { list: [1] })
      ;((yield* store.read("a")) as typeof written).list.push(3)
      assert.deepStrictEqual(yield* store.read("a"), { list: [1] })
      yield* store.cas("a", { list: [1] }, written)
      written.list.push(4)
      assert.deepStrictEqual(yield* store.read("a"), { list: [1, 2] })
    }).pipe(Effect.provide(LinKv.layerMemory))
  )

  it.effect("ignores the order of fields, and tells a long integer from an object that looks like one", () =>
    Effect.gen(function* () {
      const store = (yield* LinKv).collection({ key: Schema.Json, value: Schema.Json })
      yield* store.write({ a: 1, b: 2 }, { c: 3, d: 4 })
      yield* store.cas({ b: 2, a: 1 }, { d: 4, c: 3 }, 5)
      yield* store.write(parseJson("9007199254740993") as Schema.Json, 6)
      assert.deepStrictEqual(yield* store.readOption({ rawJSON: "9007199254740993" }), Option.none())
    }).pipe(Effect.provide(LinKv.layerMemory))
  )

  it.effect("is shared by nodes that are given the same store, and private otherwise", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* countTwice(LinKv.layerMemory), 1)
      const shared = yield* Layer.build(LinKv.layerMemory)
      assert.strictEqual(yield* countTwice(Layer.succeedContext(shared)), 2)
    })
  )
})

describe("NodeProgram", () => {
  it.effect("provides a behaviour with the given stores, on a test transport", () =>
    Effect.gen(function* () {
      const test = yield* TestTransport
      yield* Effect.forkScoped(NodeProgram.run(counting, NodeProgram.layerMemory))
      yield* test.request("c1", "n0", { type: "init", node_id: "n0", node_ids: ["n0"] })
      yield* test.request("c1", "n0", { type: "count" })
      assert.deepInclude(yield* test.request("c1", "n0", { type: "count" }), { type: "count_ok", count: 2 })
      assert.deepStrictEqual(
        test.sent.map(({ dest }) => dest),
        ["c1", "c1", "c1"]
      )
    }).pipe(Effect.provide(Transport.layerTest()))
  )

  it.effect("counts timestamps from 0 in memory", () =>
    Effect.gen(function* () {
      const oracle = Context.get(yield* Layer.build(NodeProgram.layerMemory), LinTso)
      assert.deepStrictEqual(yield* Effect.all([oracle.next, oracle.next]), [0, 1])
    })
  )
})
