/** What a cluster does with values that its schemas cannot write, cannot read, or read back differently. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, HashSet, Layer, Option, Result, Schema, SchemaTransformation } from "effect"
import { TestClock } from "effect/testing"
import { Rpc, Rpcs } from "../../src/index.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"
import * as Application from "../../src/services/raft/Application.ts"
import * as LogRecorder from "../support/services/LogRecorder.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

type AnySchema = Schema.Codec<any, any>

const Calls = Rpcs.make(
  Rpc.make("put", { request: { item: Schema.Json } }),
  Rpc.make("count", { reply: { count: Schema.Int } })
)

/** Counts the items of one writer. Each snapshot also holds the value `extra`, under its schema. */
const counter = (
  item: AnySchema,
  strict: boolean,
  [schema, extra]: readonly [AnySchema, unknown] = [Schema.Null, null]
) =>
  Replicated.gossip("counter", {
    strict,
    initial: 0,
    item,
    apply: (count) => count + 1,
    element: Schema.Tuple([Schema.Int, schema]),
    snapshot: (count) => [[count, extra] as const],
    merge: (count, elements) => Math.max(count, ...elements.map(([other]) => other))
  }).pipe(
    Effect.map(({ get, modify }) => ({
      put: (request: { item: unknown }) => modify(() => [{}, Option.some(request.item)]),
      count: () => Effect.map(get, (count) => ({ count }))
    })),
    Calls.toLayer,
    Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
  )

const Price = Schema.NullOr(Schema.Number)

const MapFromRecord = Schema.Record(Schema.String, Price).pipe(
  Schema.decodeTo(
    Schema.ReadonlyMap(Schema.String, Price),
    SchemaTransformation.transform({
      decode: (record): ReadonlyMap<string, number | null> => new Map(Object.entries(record)),
      encode: (map) => Object.fromEntries(map)
    })
  )
)

const Member = Schema.Struct({ id: Schema.Int, note: Schema.optional(Schema.String), price: Price })
const members = Array.makeBy(20, (id) => ({ id, note: undefined, price: id % 2 === 0 ? null : id }))

const Amount = Schema.String.pipe(
  Schema.decodeTo(Schema.BigInt, SchemaTransformation.transform({ decode: (text) => BigInt(text), encode: String }))
)

describe.each([false, true])("a replica whose fold has strict: %s", (strict) => {
  it.effect.each([
    [
      "a map that is read in another order",
      MapFromRecord,
      new Map([
        ["tea", 2.5],
        ["7", null]
      ])
    ],
    ["a set that is read in another order", Schema.HashSet(Member), HashSet.fromIterable(members)],
    ["an undefined that is read as null", Schema.NullishOr(Schema.Number), undefined],
    ["a text that is read as a bigint", Schema.Union([Schema.BigInt, Schema.String]), "7"]
  ] as const)("catches up after a restart by a snapshot with %s", ([, schema, extra]) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(counter(Schema.Int, strict, [schema, extra]))
      yield* Effect.andThen(cluster.call("n0", Calls.put, { item: 1 }), TestClock.adjust("60 seconds"))
      yield* Effect.andThen(cluster.restart("n1"), TestClock.adjust("5 seconds"))
      assert.deepStrictEqual(yield* cluster.call("n1", Calls.count, {}), { count: 1 })
    })
  )

  it.effect("keeps serving if its decoder throws on a peer's item", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start((id) => counter(id === "n0" ? Schema.String : Amount, strict))
      yield* Effect.forEach(["1", "1.5", "2"], (item) => cluster.call("n0", Calls.put, { item }))
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* cluster.call("n1", Calls.count, {}), { count: strict ? 1 : 2 })
    })
  )
})

describe("a strict replica that is behind", () => {
  // Items that are too long for one short message come with an offer.
  it.effect.each([10, 1_000, 10_000])("asks for 20 items of %i characters at the pace of a timer", (length) =>
    Effect.gen(function* () {
      let old: AnySchema = Schema.Int
      const layer = (id: string) => counter(id === "n0" ? Schema.String : old, true)
      const cluster = yield* TestCluster.start(layer, { latency: "5 millis" })
      yield* Effect.replicateEffect(cluster.call("n0", Calls.put, { item: "x".repeat(length) }), 20)
      for (let tenths = 0, before = cluster.sent.length; tenths < 40; tenths++) {
        yield* TestClock.adjust("100 millis")
        assert.isBelow(cluster.sent.length - before, 4 * 15)
      }

      old = Schema.String
      yield* Effect.andThen(cluster.restart("n1"), TestClock.adjust("2 seconds"))
      assert.deepStrictEqual(yield* cluster.call("n1", Calls.count, {}), { count: 20 })
    })
  )
})

describe("a node of Raft", () => {
  it.effect("logs the entry and the tag of a command on which apply throws, but not its data", () =>
    Effect.gen(function* () {
      const log = LogRecorder.make()
      const command = Schema.TaggedStruct("Reserve", { guest: Schema.String })
      const fold = { name: "seats", initial: 0, command, element: Schema.Int, snapshot: () => [], restore: () => 0 }
      const { apply } = yield* Application.make({ ...fold, apply: () => assert.fail("a bug") }, 3)
      yield* apply({ _tag: "Reserve", guest: "secret" }, 17).pipe(Effect.exit, Effect.provide(log.layer))
      assert.match(log.entries[0]!.text, /entry 17, which is the command Reserve.*continues from the same folders/)
      assert.notInclude(JSON.stringify(log.entries), "secret")
    })
  )

  it.effect("tries a postponed snapshot again after the given number of commands", () =>
    Effect.gen(function* () {
      const { apply, snapshot } = yield* Application.make(
        {
          name: "last",
          initial: new Date(0) as unknown,
          command: Schema.Int,
          apply: (_, command) => [{}, command],
          element: Schema.Any,
          snapshot: (last) => [last],
          restore: ([last]) => last
        },
        3
      )
      const take = snapshot(Result.succeed)
      assert.isUndefined(yield* take)
      const snapshots = yield* Effect.forEach([1, 2, 3], (command) => Effect.andThen(apply(command, command), take))
      assert.deepStrictEqual(snapshots, [undefined, undefined, [3]])
    }).pipe(Effect.provide(LogRecorder.make().layer))
  )
})
