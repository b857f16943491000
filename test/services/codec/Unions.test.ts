import { assert, describe, it } from "@effect/vitest"
import { HashMap, HashSet, Option, Result, Schema, SchemaTransformation } from "effect"
import * as JsonCodec from "../../../src/services/codec/JsonCodec.ts"

type AnySchema = Schema.Codec<any, any>

class Deposit extends Schema.Class<Deposit>("Deposit")({ amount: Schema.Int }) {}
class Withdrawal extends Schema.Class<Withdrawal>("Withdrawal")({ amount: Schema.Int }) {}
class Total extends Schema.Class<Total>("Total")({ amount: Schema.Int, count: Schema.Int }) {}
class Refund extends Deposit.extend<Refund>("Refund")({}) {}

const [narrow, wide] = [Schema.Struct({ a: Schema.Int }), Schema.Struct({ a: Schema.Int, b: Schema.Int })]
const lower = Schema.String.pipe(Schema.decode(SchemaTransformation.toLowerCase()))
const Seconds = Schema.Int.pipe(
  Schema.decodeTo(
    Schema.Date.check(Schema.makeFilter((date) => date.getTime() < 0)),
    SchemaTransformation.transform({ decode: (n) => new Date(n * 1000), encode: (date) => date.getTime() / 1000 })
  )
)

/** The members of a union, a value that it would misread, and one that it reads back. */
const misread: ReadonlyArray<readonly [string, ReadonlyArray<AnySchema>, unknown, unknown]> = [
  ["classes with the same fields", [Deposit, Withdrawal], new Withdrawal({ amount: 1 }), new Deposit({ amount: 1 })],
  ["a narrower class first", [Deposit, Total], new Total({ amount: 1, count: 2 }), new Deposit({ amount: 1 })],
  ["a class and its subclass", [Deposit, Refund], new Refund({ amount: 1 }), new Deposit({ amount: 1 })],
  ["a struct and a class", [Schema.Struct(Deposit.fields), Deposit], new Deposit({ amount: 1 }), { amount: 1 }],
  ["a narrower struct first", [narrow, wide], { a: 1, b: 2 }, { a: 1, c: 3 }],
  ["a narrower struct first, and an undeclared field", [narrow, wide], { a: 1, b: 2, c: 3 }, { a: 1 }],
  ["a number in a text and a text", [Schema.FiniteFromString, Schema.String], "007", "seven"],
  ["a date and a text", [Schema.Date, Schema.String], "2020-01-01T00:00:00.000Z", new Date(5)],
  [
    "dates in two units",
    [Schema.DateFromMillis.check(Schema.makeFilter((date) => date.getTime() !== -1000)), Seconds],
    new Date(-1000),
    new Date(5)
  ]
]

/** The members of a union, and a value that only its own member changes, if any does. */
const kept: ReadonlyArray<readonly [string, ReadonlyArray<AnySchema>, unknown]> = [
  ["a wider struct first", [wide, narrow], { a: 1, b: 2, c: 3 }],
  ["a wider class first", [Total, Deposit], new Deposit({ amount: 1 })],
  ["members that overlap", [Schema.Int, Schema.Finite, Schema.Json], 7],
  ["a text that its member normalises", [lower, Schema.String, Schema.Int], "Ann"],
  ["a struct that two members fit equally", [narrow, Schema.Struct({ b: Schema.Int })], { a: 1, b: 2 }],
  [
    "a tagged union",
    [Schema.TaggedStruct("A", narrow.fields), Schema.TaggedStruct("B", wide.fields)],
    { _tag: "A", a: 1, b: 2 }
  ],
  [
    "a field that is undefined",
    [narrow, Schema.Struct({ ...narrow.fields, b: Schema.optional(Schema.Int) })],
    { a: 1, b: undefined }
  ]
]

const chain = (last: AnySchema): AnySchema => {
  const link: AnySchema = Schema.Union([Schema.Struct({ next: Schema.suspend(() => link) }), Schema.Struct({ last })])
  return link
}

const places: Record<string, (schema: AnySchema, value: unknown) => readonly [AnySchema, unknown]> = {
  "by itself": (schema, value) => [schema, value],
  "beside an undeclared field": (a, value) => [Schema.Struct({ a }), { a: value, other: 1 }],
  "in an optional field": (schema, a) => [Schema.Struct({ a: Schema.optional(schema) }), { a }],
  "in a list": (schema, value) => [Schema.Array(schema), [value]],
  "in an option": (schema, value) => [Schema.Option(schema), Option.some(value)],
  "in a set": (schema, value) => [Schema.HashSet(schema), HashSet.make(value)],
  "in a hash map": (schema, value) => [Schema.HashMap(Schema.Int, schema), HashMap.make([1, value])],
  "in a native map": (schema, value) => [Schema.ReadonlyMap(Schema.Int, schema), new Map([[1, value]])],
  "in a class": (a, value) => {
    const Outer = Schema.Class<any>("Outer")({ a })
    return [Outer as AnySchema, Object.assign(Object.create((Outer as any).prototype), { a: value })]
  },
  "in a string of JSON": (schema, value) => [Schema.fromJsonString(Schema.toCodecJson(schema)), value],
  "in a union that could drop it": (a, value) => [
    Schema.Union([Schema.Struct({ a, b: Schema.Int }), Schema.Struct({ b: Schema.Int })]),
    { a: value, b: 1 }
  ],
  "at the end of 100 levels": (schema, last) => [
    chain(schema),
    Array.from({ length: 100 }).reduce((next) => ({ next }), { last })
  ]
}

describe.each(Object.entries(places))("a union without tags %s", (_, place) => {
  const refusalsOf = (members: ReadonlyArray<AnySchema>, original: unknown) => {
    const [schema, value] = place(Schema.Union(members), original)
    const { encode, write } = JsonCodec.of(schema)
    return [write(value), encode(value)].map((result) => (Result.isFailure(result) ? result.failure : "none"))
  }

  it.each(misread)("with %s refuses only the value that it would misread", (_name, members, wrong, right) => {
    refusalsOf(members, wrong).forEach((refusal) => assert.include(refusal, "Give each member of that union a tag"))
    assert.deepStrictEqual(refusalsOf(members, right), ["none", "none"])
  })

  it.each(kept)("with %s takes its value", (_name, members, value) => {
    assert.deepStrictEqual(refusalsOf(members, value), ["none", "none"])
  })
})

describe("a stored value that its union misreads", () => {
  it("still opens", () => {
    const read = JsonCodec.of(Schema.Union([Deposit, Withdrawal])).read({ amount: 1 })
    assert.instanceOf(Result.getOrThrow(read), Deposit)
  })
})
