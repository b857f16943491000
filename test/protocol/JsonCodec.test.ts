import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, HashMap, Layer, Option, Schema } from "effect"
import { Rpc, Rpcs, TestNode } from "../../src/index.ts"
import { parseJson } from "../../src/protocol/Json.ts"
import * as JsonCodec from "../../src/protocol/JsonCodec.ts"
import { maxJsonDepth } from "../../src/protocol/Limits.ts"
import { Json } from "../../src/protocol.ts"
import { Raft } from "../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"

class Job extends Schema.Class<Job>("Job")({ id: Schema.Int, note: Schema.optional(Schema.String) }) {}

const ttl = Schema.optional(Schema.Int)
const note = Schema.optional(Schema.NullOr(Schema.String))
const Tree: Schema.Codec<any, any> = Schema.Struct({ ttl, children: Schema.Array(Schema.suspend(() => Tree)) })
const Timed: Schema.Codec<any, any> = Schema.Struct({
  next: Schema.NullOr(Schema.suspend(() => Timed)),
  at: Schema.Date
})
const lease = Duration.seconds(5)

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
    "the string NaN in a union with numbers",
    Schema.Struct({ ttl, a: Schema.Union([Schema.Number, Schema.String]) }),
    { a: "NaN" }
  ]
]

const Put = Rpcs.make(Rpc.make("put"))

/** A state that is the last value put, with a function that puts a value. */
const states = {
  Raft: (schema: Schema.Codec<any, any>) =>
    Effect.map(
      Raft.replicate({ ...last(schema), name: "x", command: schema, apply: (_, value) => [{}, [value]] }),
      ({ get, submit }) => ({ get, put: submit })
    ),
  replication: (schema: Schema.Codec<any, any>) =>
    Effect.map(Replicated.gossip("x", { ...last(schema), merge: (_, values) => values }), ofFolded),
  "state on the disk": (schema: Schema.Codec<any, any>) => Effect.map(Replicated.local("x", last(schema)), ofFolded)
}

const same = (values: ReadonlyArray<unknown>) => values

const last = (schema: Schema.Codec<any, any>) => {
  const apply = (_: unknown, value: unknown) => same([value])
  return { initial: same([]), item: schema, element: schema, apply, snapshot: same, restore: same, compact: same }
}

const ofFolded = ({ get, modify }: Replicated.Replicated<ReadonlyArray<unknown>, unknown>) => ({
  get,
  put: (value: unknown) => modify(() => [{}, Option.some(value)])
})

describe.each(Object.entries(states))("%s", (_, make) => {
  const start = Effect.fnUntraced(function* (schema: Schema.Codec<any, any>, value: unknown) {
    const gets: Array<Effect.Effect<ReadonlyArray<unknown>, unknown>> = []
    const handlers = Effect.map(make(schema), ({ get, put }) => {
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
        yield* node.restart
        assert.deepStrictEqual(yield* get, [expected])
      }
    })
  )

  const cyclic: Record<string, unknown> = {}
  Object.assign(cyclic, { left: cyclic, right: cyclic })

  it.effect.each([
    ["a[1]: Expected an integer", Schema.Array(Schema.Int), [1, 1.5]],
    ["a.b: Expected JSON, got NaN", Schema.Struct({ b: Schema.Number }), { b: Number.NaN }],
    ["a: Expected finite numbers", Schema.Number, Infinity],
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
    const json = Schema.encodeSync(JsonCodec.of(schema))({ ...value, ttl: undefined, note: undefined })
    assert.strictEqual(JSON.stringify(json), JSON.stringify(value))
    assert.deepStrictEqual(Schema.decodeUnknownSync(schema)(json), value)
  })

  it("encodes the deepest value", () => {
    const deep = Array.from({ length: maxJsonDepth }).reduce((inner) => ({ inner }), 0)
    assert.isTrue(Schema.is(Json)(Schema.encodeSync(JsonCodec.of(Schema.Any))(deep)))
  })

  it("names a snapshot with an element that JSON would change", () => {
    const encode = JsonCodec.snapshotEncoder("x", Schema.Struct({ a: Schema.Number }))
    const message = 'the snapshot of "x" does not fit its schema: [1].a: Expected JSON, got NaN'
    assert.throws(() => encode([{ a: 1 }, { a: Number.NaN }]), message)
  })
})
