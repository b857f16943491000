import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Function, HashMap, Layer, Option, Result, Schema, SchemaTransformation } from "effect"
import { Rpc, Rpcs, TestNode } from "../../../src/index.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import * as JsonCodec from "../../../src/services/codec/JsonCodec.ts"
import { maxJsonDepth } from "../../../src/protocol/Limits.ts"
import { Json } from "../../../src/protocol.ts"
import { Raft } from "../../../src/raft.ts"
import * as FoldCodec from "../../../src/services/shared/FoldCodec.ts"
import { Flush, Replicated, Topology } from "../../../src/replication.ts"

class Job extends Schema.Class<Job>("Job")({ id: Schema.Int, note: Schema.optional(Schema.String) }) {}

const ttl = Schema.optional(Schema.Int)
const note = Schema.optional(Schema.NullOr(Schema.String))
const Tree: Schema.Codec<any, any> = Schema.Struct({ ttl, children: Schema.Array(Schema.suspend(() => Tree)) })
const Timed: Schema.Codec<any, any> = Schema.Struct({
  next: Schema.NullOr(Schema.suspend(() => Timed)),
  at: Schema.Date
})
const treeOf = (value: Schema.Codec<any, any>): Schema.Codec<any, any> =>
  Schema.Struct({ value, children: Schema.Array(Schema.suspend(() => treeOf(value))) })
const lease = Duration.seconds(5)
const Cents = Schema.Int.pipe(
  Schema.decodeTo(Schema.Finite, SchemaTransformation.transform({ decode: (n) => n / 100, encode: (n) => n * 100 }))
)
const Renamed = Schema.Struct({ by: Schema.String }).pipe(
  Schema.decodeTo(
    Schema.Struct({ name: Schema.String }),
    SchemaTransformation.transform({
      decode: (old) => ({ ...old, name: old.by }),
      encode: ({ name }) => ({ by: name })
    })
  )
)
const chainOf = (levels: number) => Array.from({ length: levels }).reduce((next) => ({ at: new Date(1), next }), null)

/** A schema, a value, and what is read back if that is not the value itself. */
const cases: ReadonlyArray<readonly [string, Schema.Codec<any, any>, unknown, unknown?]> = [
  ["an optional field that is undefined", Schema.Struct({ ttl }), { ttl: undefined }, {}],
  [
    "an optional field that may be null",
    Schema.Array(Schema.Struct({ note })),
    [{ note: undefined }, { note: null }],
    [{}, { note: null }]
  ],
  ["a class", Job, new Job({ id: 1, note: undefined }), new Job({ id: 1 })],
  ["a recursive schema", Tree, { children: [{ ttl: undefined, children: [] }] }, { children: [{ children: [] }] }],
  ["any value", Schema.Any, { a: [{ b: undefined }] }, { a: [{}] }],
  ["numbers that JSON lacks", Schema.Array(Schema.Number), [Infinity, -Infinity, Number.NaN]],
  ["a negative zero", Schema.Array(Schema.Finite), [-0], [0]],
  ["a record with numbers as keys", Schema.Record(Schema.Int, Schema.Number), { 1: Infinity }],
  ["a generic recursive schema", treeOf(Schema.Int), { value: 1, children: [{ value: 2, children: [] }] }],
  [
    "an optional field that may be null, beside a required field that may be undefined",
    Schema.Struct({ note, a: Schema.UndefinedOr(Schema.Int) }),
    { note: undefined, a: 1 },
    { a: 1 }
  ],
  ["a number with a composed schema", Cents.pipe(Schema.decodeTo(Schema.Int)), 6_000],
  [
    "a text with a composed schema",
    Schema.StringFromUriComponent.pipe(Schema.decodeTo(Schema.NonEmptyString)),
    "a%20b"
  ],
  ["a duration", Schema.Duration, lease],
  [
    "a duration beside an optional field",
    Schema.Struct({ lease: Schema.Duration, note }),
    { lease, note: undefined },
    { lease }
  ],
  ["a recursive schema with dates", Timed, { at: new Date(1), next: { at: new Date(2), next: null } }],
  ["an option of a class", Schema.Option(Job), Option.some(new Job({ id: 1 }))],
  ["a map", Schema.HashMap(Schema.String, Schema.BigInt), HashMap.make(["a", 2n ** 70n])],
  ["bytes", Schema.Uint8Array, Uint8Array.of(1, 2)],
  ["a required field that is undefined", Schema.Struct({ a: Schema.UndefinedOr(Schema.Int) }), { a: undefined }],
  [
    "a union without tags",
    Schema.Union([Schema.Struct({ a: Schema.Int, lease: Schema.Duration }), Schema.Struct({ a: Schema.Int })]),
    { a: 1, lease }
  ],
  [
    "Infinity in a union whose other member would ignore that field",
    Schema.Union([Schema.Struct({ a: Schema.Int, b: Schema.Number }), Schema.Struct({ a: Schema.Int })]),
    { a: 1, b: Infinity }
  ],
  ["an unknown value", Schema.Unknown, { a: [{ b: undefined }] }, { a: [{}] }],
  [
    "the string NaN in a union with numbers",
    Schema.Struct({ ttl, a: Schema.Union([Schema.Number, Schema.String]) }),
    { a: "NaN" }
  ]
]

const Put = Rpcs.make(Rpc.make("put"))

/** A state that is the last value put, with a function that puts a value. */
const states = {
  Raft: (fold: ReturnType<typeof last>) =>
    Effect.map(
      Raft.replicate({ ...fold, name: "x", command: fold.item, apply: (_, value) => [{}, [value]] }),
      ({ get, submit }) => ({ get, put: submit })
    ),
  replication: (fold: ReturnType<typeof last>) =>
    Effect.map(Replicated.gossip("x", { ...fold, merge: (_, values) => values }), ofFolded),
  "state on the disk": (fold: ReturnType<typeof last>) => Effect.map(Replicated.local("x", fold), ofFolded)
}

const same = (values: ReadonlyArray<unknown>) => values

const dated = (values: ReadonlyArray<unknown>) => [...values, new Date(0)]

const last = (schema: Schema.Codec<any, any>) => {
  const apply = (_: unknown, value: unknown) => same([value])
  return { initial: same([]), item: schema, element: schema, apply, snapshot: same, restore: same, compact: same }
}

const ofFolded = ({ get, modify }: Replicated.Replicated<ReadonlyArray<unknown>, unknown>) => ({
  get,
  put: (value: unknown) => modify(() => [{}, Option.some(value)])
})

describe.each(Object.entries(states))("%s", (library, make) => {
  const start = Effect.fnUntraced(function* (schema: Schema.Codec<any, any>, value: unknown, changes = {}) {
    const gets: Array<Effect.Effect<ReadonlyArray<unknown>, unknown>> = []
    const handlers = Effect.map(make({ ...last(schema), ...changes }), ({ get, put }) => {
      gets.push(get)
      return { put: () => put(value) }
    })
    const layer = Layer.provide(Put.toLayer(handlers), [
      Topology.layer(Topology.direct),
      Flush.layer(Flush.immediately)
    ])
    const node = yield* TestNode.start(layer, { durability: "synced", strict: true })
    return { node, get: Effect.suspend(() => gets.at(-1)!) }
  })

  it.effect.each(cases)("recovers %s from its log and from its snapshot", ([, schema, value, expected = value]) =>
    Effect.gen(function* () {
      // The longer run takes a snapshot.
      for (const count of [1, 12]) {
        const { get, node } = yield* start(schema, value)
        yield* Effect.replicateEffect(node.call(Put.put, {}), count)
        assert.deepStrictEqual(yield* get, [expected])
        yield* node.restart
        assert.deepStrictEqual(yield* get, [expected])
      }
    })
  )

  it.effect.each([
    ["a field that a transformation renames with a spread", Renamed, { name: "ann" }],
    ["a recursive value of the greatest safe depth", Timed, chainOf(200)]
  ] as const)("recovers %s if it is strict", ([, schema, value]) =>
    Effect.gen(function* () {
      const { get, node } = yield* start(schema, value, { strict: true })
      yield* Effect.replicateEffect(node.call(Put.put, {}), 10)
      yield* node.restart
      assert.deepStrictEqual(yield* get, [value])
    })
  )

  it.effect("keeps its log while its state fits its schema but not JSON", () =>
    Effect.gen(function* () {
      const { get, node } = yield* start(Schema.Any, 7, { snapshot: dated, compact: dated })
      yield* Effect.replicateEffect(node.call(Put.put, {}), 30)
      yield* node.restart
      assert.deepStrictEqual(yield* get, [7])
    })
  )

  // Replication takes such snapshots, as `storedValues.test.ts` shows.
  const changing = [
    [undefined, Schema.NullishOr(Schema.String)],
    ["007", Schema.Union([Schema.BigInt, Schema.String])]
  ] as const

  it.effect.each(library === "replication" ? [] : changing)(
    "takes no snapshot that would change %s",
    ([held, schema]) =>
      Effect.gen(function* () {
        const snapshot = Function.constant([{ a: held }])
        const fold = { snapshot, compact: snapshot, apply: (all: Array<unknown>, item: unknown) => [...all, item] }
        const { get, node } = yield* start(Schema.Struct({ a: schema }), { a: "x" }, fold)
        yield* Effect.replicateEffect(node.call(Put.put, {}), 12)
        for (let count = 0, running = node; count < 8; count++) {
          running = yield* Effect.andThen(running.call(Put.put, {}), running.restart)
          assert.includeDeepMembers([{ a: "x" }], [...(yield* get)])
        }
      })
  )

  const cyclic: Record<string, unknown> = {}
  Object.assign(cyclic, { left: cyclic, right: cyclic })

  it.effect.each([
    ["a[1]: Expected an integer", Schema.Array(Schema.Int), [1, 1.5]],
    ["a.b: Expected JSON, got NaN", Schema.Any, { b: Number.NaN }],
    ["a: Expected a finite number", Schema.Finite, Infinity],
    ["a: Missing key", Schema.Any, undefined],
    ["a: Its JSON would be read back as another type", Schema.Union([Schema.Number, Schema.String]), Infinity],
    ["a: Its JSON would be read back as another type", Schema.Union([Schema.BigInt, Schema.String]), "1"],
    ["a.b[0]: Expected JSON, got undefined", Json, { b: [undefined] }],
    ["a.b: Expected JSON, got an instance of Date", Schema.Any, { b: new Date(0) }],
    ["a: Expected JSON, got a bigint", Schema.Any, 1n],
    [`Expected JSON value of at most ${maxJsonDepth} levels`, Schema.Any, cyclic]
  ] as const)("refuses a value with %s, and changes nothing", ([text, schema, a]) =>
    Effect.gen(function* () {
      const { get, node } = yield* start(Schema.Struct({ a: schema }), { a })
      assert.include((yield* Effect.flip(node.call(Put.put, {}))).text, text)
      yield* node.restart
      assert.deepStrictEqual(yield* get, [])
    })
  )
})

describe("JsonCodec", () => {
  it("writes JSON that the schema itself reads, as a node of an earlier release does", () => {
    const schema = Schema.Struct({ ttl, note, a: Schema.Number, b: Json })
    const value = { a: 1, b: parseJson('{"__proto__":[12345678901234567891]}') as Schema.Json }
    const { json } = Result.getOrThrow(JsonCodec.of(schema).encode({ ...value, ttl: undefined, note: undefined }))
    assert.strictEqual(JSON.stringify(json), JSON.stringify(value))
    assert.deepStrictEqual(Schema.decodeUnknownSync(schema)(json), value)
  })

  it("encodes the deepest value", () => {
    const deep = Array.from({ length: maxJsonDepth }).reduce((inner) => ({ inner }), 0)
    assert.isTrue(Schema.is(Json)(Result.getOrThrow(JsonCodec.of(Schema.Any).write(deep)).json))
  })

  it.each([500, 1_000, maxJsonDepth])("does not throw when it reads and checks a value of %i levels", (levels) => {
    const codec = JsonCodec.of(Timed)
    const [value, json] = [chainOf(levels), JSON.parse(JSON.stringify(chainOf(levels)))]
    assert.doesNotThrow(() => [codec.read(json), codec.unknownFields(json, value)])
  })

  it("does not throw if the encoder throws during the search for unknown fields", () => {
    const a = Schema.String.pipe(
      Schema.decodeTo(
        Schema.Int,
        SchemaTransformation.transform({ decode: Number, encode: (): string => assert.fail() })
      )
    )
    assert.deepStrictEqual(JsonCodec.of(Schema.Struct({ a })).unknownFields({ a: "1", b: 2 }, { a: 1 }), [[]])
  })

  it("finds an unknown field inside a string of JSON", () => {
    const codec = JsonCodec.of(Schema.fromJsonString(Schema.Struct({ a: Schema.Int })))
    assert.deepStrictEqual(codec.unknownFields('{"a":1,"b":2}', { a: 1 }), [[]])
  })

  it("refuses to write an item that its own strict schema would refuse to read", () => {
    const room = Schema.String.pipe(Schema.decode(SchemaTransformation.toLowerCase()))
    const { write } = FoldCodec.ofItems("an item", Schema.Struct({ guest: Renamed, room }), { strict: true })
    assert.isTrue(Result.isSuccess(write({ guest: { name: "ann" }, room: "a" })))
    assert.deepStrictEqual(
      write({ guest: { name: "ann" }, room: "A" }),
      Result.fail("a field is not in the schema. With `strict: false` in its fold, a node drops such a field for good")
    )
  })

  it("names a snapshot with an element that does not fit, or that JSON cannot hold", () => {
    const { encode } = FoldCodec.ofSnapshots("the snapshot", Schema.Struct({ a: Schema.Int, b: Schema.Any }), {})
    assert.throws(() => encode([{ a: 0.5, b: 1 }]), "the snapshot does not fit its schema: [0].a: Expected an integer")
    assert.include(
      Result.getOrThrow(Result.flip(encode([{ a: 1, b: Number.NaN }]))).reason,
      "[0].b: Expected JSON, got NaN"
    )
  })

  it("gives a writer its own copy of a value, which it may change while the JSON waits in a log", () => {
    const codec = JsonCodec.of(Schema.Struct({ values: Schema.mutable(Schema.Array(Schema.Int)) }))
    const { json, value } = Result.getOrThrow(codec.write({ values: [1] }))
    value.values.push(2)
    assert.deepStrictEqual(json, { values: [1] })
  })

  it("finds the unknown fields of a value, and not those of other members of its union", () => {
    const codec = JsonCodec.of(
      Schema.Union([Schema.Struct({ a: Schema.Int }), Schema.Struct({ b: Schema.Option(Job) })])
    )
    const json = { b: { _tag: "Some", value: { id: 1, c: 2 } }, d: 3 }
    assert.deepStrictEqual(codec.unknownFields(json, Result.getOrThrow(codec.read(json))), [["b", "value", "c"], ["d"]])
  })
})
