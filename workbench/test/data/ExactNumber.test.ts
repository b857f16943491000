import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { anyJson } from "../../../test/support/protocol/anyJson.ts"
import { confusableTexts } from "../../../test/support/protocol/confusableTexts.ts"
import { isExactNumber, parse } from "../../data/ExactNumber.ts"
import * as Integer from "../../data/Integer.ts"

describe("ExactNumber", () => {
  it("keeps numbers that JavaScript represents exactly as plain numbers", () => {
    assert.deepStrictEqual(parse(`{"a":[3,-4.5,1e-3,9007199254740991],"b":"1.0"}`), {
      a: [3, -4.5, 0.001, 9007199254740991],
      b: "1.0"
    })
  })

  it.each([
    ["3.0", "3.0"],
    ["3.00", "3.0"],
    ["30e-1", "3.0"],
    ["-0.0", "0.0"],
    ["1e3", "1000.0"],
    ["1E25", "1e+25"],
    ["1e400", "1e400"],
    ["1234567890123456789", "1234567890123456789"]
  ])("keeps %s as %s", (text, kept) => {
    const value = parse(text)
    assert.isTrue(isExactNumber(value))
    assert.strictEqual(JSON.stringify(value), kept)
  })

  it.each(["1", "3.0"])("parses field names with escapes as they were written, beside %s", (value) => {
    const texts = confusableTexts(`history ${value}`, value)
    assert.deepStrictEqual(
      texts.map((text) => JSON.stringify(parse(text))),
      texts
    )
  })

  it("throws the same errors as JSON.parse", () => {
    assert.throws(() => parse(`{"a":1.0`), SyntaxError)
  })

  it.effect.prop("writes a number exactly as it was read", [anyJson], ([json]) =>
    Effect.sync(() => {
      const text = JSON.stringify(json)
      assert.strictEqual(JSON.stringify(parse(text)), text)
    })
  )

  it.effect.prop("distinguishes every integer from the float of the same value", [Schema.Int], ([integer]) =>
    Effect.sync(() => {
      const [asInteger, asFloat] = [JSON.stringify(parse(`${integer}`)), JSON.stringify(parse(`${integer}.0`))]
      assert.notStrictEqual(asInteger, asFloat)
      assert.strictEqual(Number(asInteger), Number(asFloat))
    })
  )
})

const large = 2n ** 53n

describe("Integer", () => {
  it.each(["0", "-1", "9007199254740991", "9007199254740993", "-123456789012345678901234567890"])(
    "decodes %s from JSON and encodes it again",
    (text) => {
      const json = parse(text)
      assert.isTrue(Integer.isInteger(json))
      assert.strictEqual(JSON.stringify(Integer.toJson(Integer.fromJson(json as Integer.Json))), text)
    }
  )

  it.each(["3.0", "0.5", "1e3", "1e400", '"3"', "null", "true", "[]"])("refuses %s", (text) => {
    assert.isFalse(Integer.isInteger(parse(text)))
  })

  it.effect.prop(
    "adds and compares like bigints, and has one representation per integer",
    [Schema.Int, Schema.Int, Schema.Literals([-1, 0, 1])],
    ([near, far, difference]) =>
      Effect.sync(() => {
        for (const [left, right] of [
          [BigInt(near), BigInt(far)],
          [large + BigInt(near % 4), large + BigInt(far % 4)],
          [-large + BigInt(near % 4), BigInt(far)]
        ] as const) {
          const [a, b] = [left, right].map((integer) => Integer.fromJson(parse(`${integer}`) as Integer.Json))
          assert.strictEqual(a! < b!, left < right)
          assert.strictEqual(a === b, left === right)
          assert.strictEqual(Integer.order(a!, b!), left < right ? -1 : left > right ? 1 : 0)
          assert.strictEqual(BigInt(Integer.max(a!, b!)), left < right ? right : left)
          const sum = Integer.plus(a!, difference)
          assert.strictEqual(sum, Integer.fromJson(parse(`${left + BigInt(difference)}`) as Integer.Json))
        }
      })
  )

  it("keeps infinite values infinite", () => {
    assert.strictEqual(Integer.plus(Number.POSITIVE_INFINITY, 1), Number.POSITIVE_INFINITY)
  })
})
