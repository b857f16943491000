import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Result, Schema } from "effect"
import { makeKnown } from "../../src/challenges/3-broadcast/Broadcast.ts"
import { Json, LongList, parseJson, Value } from "../../src/protocol/Json.ts"

const isValue = Schema.is(Value)

const nested = (levels: number): unknown => JSON.parse("[".repeat(levels) + "]".repeat(levels))

describe("parseJson", () => {
  it.effect.prop("writes every integer as it was read", [Arbitrary.array(Arbitrary.schema(Schema.BigInt))], ([all]) =>
    Effect.sync(() => {
      const text = `[${all.join(",")}]`
      assert.strictEqual(JSON.stringify(parseJson(text)), text)
    })
  )

  it("distinguishes integers that round to the same double, and recognises equal ones", () => {
    const known = makeKnown()
    const add = (text: string) => known.add(parseJson(text) as Schema.Json)
    assert.deepStrictEqual(
      ["9007199254740993", "9007199254740992", "9007199254740993", "[9007199254740993]"].map(add),
      [true, true, false, true]
    )
  })

  it("parses everything else as JSON.parse does", () => {
    const text = `{"a":[1,0.1234567890123456789,1e300,"12345678901234567890",null],"b":-1234567890123456}`
    assert.deepStrictEqual(parseJson(text), JSON.parse(text))
  })
})

describe("Json", () => {
  it("accepts only values that JSON can represent", () => {
    for (const value of [null, true, "", 0, -1.5, [], {}, [[1, { a: null }]], parseJson("9007199254740993")]) {
      assert.isTrue(isValue(value), JSON.stringify(value))
    }
    for (const value of [
      undefined,
      Number.NaN,
      Number.POSITIVE_INFINITY,
      1n,
      [undefined],
      { a: () => 1 },
      new Date()
    ]) {
      assert.isFalse(isValue(value), String(value))
      assert.isFalse(isValue([{ value }]))
    }
  })

  it("accepts values of up to a thousand levels, even inside a message", () => {
    assert.deepStrictEqual([1_000, 1_001, 100_000].map(nested).map(isValue), [true, false, false])
    assert.isTrue(Schema.is(Json)({ items: [nested(1_000)] }))
    const refused = Schema.decodeUnknownResult(Value)(nested(1_001))
    assert.include(String(Result.isFailure(refused) && refused.failure), "at most 1000 levels")
  })

  it("explains why it refuses a number that is too large", () => {
    const refused = Schema.decodeUnknownResult(Value)([{ a: parseJson("1e400") }])
    assert.include(String(Result.isFailure(refused) && refused.failure), "numbers within the range of a double")
  })
})

const isList = Schema.is(LongList)

describe("a long list", () => {
  it("accepts the same values as an array of JSON values", () => {
    const isArray = Schema.is(Schema.Array(Json))
    const values = [
      [],
      [1, "a", null, [true], { a: 1 }],
      {},
      { length: 0 },
      "ab",
      null,
      [undefined],
      [Number.NaN],
      [[1n]]
    ]
    assert.deepStrictEqual(
      values.map((value) => isList(value)),
      values.map((value) => isArray(value))
    )
  })

  it("is encoded without being copied", () => {
    const list = [1, 2, 3]
    assert.strictEqual(Schema.encodeSync(LongList)(list), list)
  })

  it("is documented as an array", () => {
    assert.deepStrictEqual(Schema.toJsonSchemaDocument(LongList).schema, { type: "array" })
  })
})
