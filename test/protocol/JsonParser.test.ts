import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { parseJson } from "../../src/protocol/Json.ts"
import { maxJsonDepth } from "../../src/protocol/Limits.ts"
import { anyJson } from "../support/protocol/anyJson.ts"
import { confusableTexts } from "../support/protocol/confusableTexts.ts"

const roundTrip = (text: string) => JSON.stringify(parseJson(text))

describe("a field name with an escape", () => {
  it.each([
    { beside: "a small integer", value: "1" },
    { beside: "a long integer", value: "9007199254740993" },
    { beside: "a string that looks like a field", value: String.raw`"\\\":\"a\\"` }
  ])("is parsed as it was written, beside $beside", ({ beside, value }) => {
    const texts = confusableTexts(beside, value)
    assert.deepStrictEqual(texts.map(roundTrip), texts)
  })

  it.effect.prop("changes no value beside it", [anyJson], ([value]) =>
    Effect.sync(() => {
      const text = JSON.stringify({ "\n": value, _0: [value] }, undefined, 1)
      assert.strictEqual(roundTrip(text), JSON.stringify({ "\n": value, _0: [value] }))
    })
  )

  it("keeps the rules of repeated, numeric and special names", () => {
    const parsed = parseJson(String.raw`{"b":1,"\u0061" :2,"7":3,"__proto__":{"c":4},"a":5,"":6}`)
    assert.strictEqual(JSON.stringify(parsed), `{"7":3,"b":1,"a":5,"__proto__":{"c":4},"":6}`)
    assert.strictEqual(Object.getPrototypeOf(parsed), Object.prototype)
  })

  it("is parsed in the deepest JSON", () => {
    const text = `${String.raw`{"\n":`.repeat(maxJsonDepth + 2)}1${"}".repeat(maxJsonDepth + 2)}`
    assert.strictEqual(roundTrip(text), text)
  })

  it.each([String.raw`{"\x":1}`, String.raw`{"long\n":1,}`, `{"\\n":1,"\t":2}`, String.raw`{"\n":"`])(
    "has the error of JSON.parse in %s",
    (text) => {
      const errorOf = (parse: (text: string) => unknown) =>
        String(Effect.runSync(Effect.flip(Effect.try(() => parse(text)))).cause)
      assert.strictEqual(errorOf(parseJson), errorOf(JSON.parse))
    }
  )
})
