import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Schema } from "effect"
import { add, addAll, empty, has, toArray } from "../../../src/challenges/shared/GrowOnlySet.ts"
import { canonicalText, parseJson } from "../../../src/protocol/Json.ts"
import { anyJson } from "../../support/protocol/anyJson.ts"

const copy = (value: Schema.Json) => parseJson(JSON.stringify(value)) as Schema.Json

const small = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))

describe("GrowOnlySet", () => {
  it.prop("stores a value once, however often it is added", [Arbitrary.array(anyJson)], ([values]) => {
    const set = addAll(empty, values.map(copy))
    assert.deepStrictEqual(toArray(set).map(canonicalText), [...new Set(values.map(canonicalText))])
    assert.strictEqual(addAll(set, values.map(copy)), set)
  })

  it("distinguishes values that only look alike", () => {
    const texts = `null false 0 "" "0" [] {} [0] [[0]] ["0"] [0,1] [1,0] {"a":0} {"a":null} {"b":0} {"a":0,"b":0} "null"
      "[]" {"__proto__":0} {"__proto__":1} 9007199254740992 9007199254740993 {"rawJSON":"9007199254740993"}`
    const values = texts.split(/\s+/).map((text) => parseJson(text) as Schema.Json)
    assert.deepStrictEqual(toArray(addAll(empty, values)), values)
  })

  it("treats objects as equal regardless of the order of their fields", () => {
    assert.isTrue(has(add(empty, { a: 1, b: [2] }), { b: [2], a: 1 }))
  })

  it("lists values in the order in which they were added, from any position on", () => {
    const set = addAll(empty, [3, 1, 2, 1, 3])
    assert.deepStrictEqual(toArray(set), [3, 1, 2])
    assert.deepStrictEqual(toArray(set, 2), [2])
  })

  it.prop(
    "never changes a set, whichever values are added to whichever earlier set",
    [Schema.Array(Schema.Tuple([small, small]))],
    ([additions]) => {
      const versions = [{ set: empty, expected: [] as ReadonlyArray<number> }]
      for (const [back, value] of additions) {
        const { expected, set } = versions.at(-1 - (back % Math.min(3, versions.length)))!
        versions.push({ set: add(set, value), expected: [...new Set([...expected, value])] })
      }
      for (const { expected, set } of versions) {
        assert.deepStrictEqual(toArray(set), expected)
        assert.sameMembers(
          [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].filter((value) => has(set, value)),
          [...expected]
        )
      }
    }
  )
})
