/** Generates schemas, each with a generator of its values. */
import { Duration, Effect, HashMap, Option, Random, Schema } from "effect"

export interface Generated {
  readonly name: string
  readonly schema: Schema.Codec<any, any>
  value(): unknown
}

export const generator = (seed: string) => {
  const random = Effect.runSync(Random.withSeed(Effect.service(Random.Random), seed))
  const pick = <A>(items: ReadonlyArray<A>): A => items[Math.floor(random.nextDoubleUnsafe() * items.length)]!
  const some = <A>(make: () => A) => Array.from({ length: pick([0, 1, 2]) }, make)
  const leaf = (name: string, schema: Schema.Codec<any, any>, values: ReadonlyArray<unknown>) => ({
    name,
    schema,
    value: () => pick(values)
  })
  const anything = [1, "NaN", null, { a: [null] }, { a: undefined }, undefined, Infinity, [undefined]]
  const number = leaf("Number", Schema.Number, [1.5, Infinity, -Infinity, Number.NaN])
  const string = leaf("String", Schema.String, ["a", "1", "NaN", "Infinity"])
  const leaves: ReadonlyArray<Generated> = [
    number,
    string,
    leaf("Int", Schema.Int, [0, 7]),
    leaf("Null", Schema.Null, [null]),
    leaf("BigInt", Schema.BigInt, [1n, 2n ** 70n]),
    leaf("Date", Schema.Date, [new Date(5)]),
    leaf("Duration", Schema.Duration, [Duration.millis(5), Duration.infinity]),
    leaf("DurationFromMillis", Schema.DurationFromMillis, [Duration.millis(5)]),
    leaf("Json", Schema.Json, [1, "NaN", null, { a: [null] }]),
    leaf("Any", Schema.Any, anything),
    leaf("Unknown", Schema.Unknown, anything)
  ]

  const around = (name: string, inner: Generated, schema: Schema.Codec<any, any>, value: () => unknown): Generated => ({
    name: `${name}(${inner.name})`,
    schema,
    value
  })
  const union = (one: Generated, other: Generated): Generated => ({
    name: `Union(${one.name}, ${other.name})`,
    schema: Schema.Union([one.schema, other.schema]),
    value: () => pick([one, other]).value()
  })
  const struct = (a: Generated, b: Generated): Generated => ({
    name: `Struct(${a.name}, ${b.name})`,
    schema: Schema.Struct({ a: a.schema, b: b.schema }),
    value: () => ({ a: a.value(), b: b.value() })
  })
  const list = (a: Generated) => around("Array", a, Schema.Array(a.schema), () => some(a.value))
  const tree = (value: Schema.Codec<any, any>): Schema.Codec<any, any> =>
    Schema.Struct({ value, children: Schema.Array(Schema.suspend(() => tree(value))) })

  const composites: ReadonlyArray<(a: Generated, b: Generated) => Generated> = [
    struct,
    union,
    list,
    () => union(number, string),
    (a) => union(struct(number, a), struct(string, a)),
    (a) => around("Record", a, Schema.Record(Schema.String, a.schema), () => ({ key: a.value() })),
    (a) => around("Option", a, Schema.Option(a.schema), () => Option.some(a.value())),
    (a) => around("HashMap", a, Schema.HashMap(Schema.Int, a.schema), () => HashMap.make([1, a.value()])),
    (a) => around("NullOr", a, Schema.NullOr(a.schema), () => pick([null, a.value()])),
    (a) => around("UndefinedOr", a, Schema.UndefinedOr(a.schema), () => pick([undefined, a.value()])),
    (a) =>
      around("optional", a, Schema.Struct({ c: Schema.optional(a.schema) }), () =>
        pick([{}, { c: undefined }, { c: a.value() }])
      ),
    (a, b) => ({
      name: `TaggedUnion(${a.name}, ${b.name})`,
      schema: Schema.TaggedUnion({ A: { v: a.schema }, B: { v: b.schema } }),
      value: () =>
        pick([
          { _tag: "A", v: a.value() },
          { _tag: "B", v: b.value() }
        ])
    }),
    (a) => {
      const fixed: Schema.Codec<any, any> = Schema.Struct({
        value: a.schema,
        children: Schema.Array(Schema.suspend(() => fixed))
      })
      const value = () => ({ value: a.value(), children: some(() => ({ value: a.value(), children: [] })) })
      return pick([around("Tree", a, fixed, value), around("GenericTree", a, tree(a.schema), value)])
    }
  ]

  const next = (depth = 3): Generated =>
    depth === 0 || random.nextDoubleUnsafe() < 0.2 ? pick(leaves) : pick(composites)(next(depth - 1), next(depth - 1))
  return next
}
