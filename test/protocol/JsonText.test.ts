import { assert, describe, it } from "@effect/vitest"
import { Effect, Predicate, Record, Schema } from "effect"
import { emptyOutline, estimateLength, isLongerThan, outline, sizeOf } from "../../src/protocol/JsonText.ts"
import { anyJson } from "../support/protocol/anyJson.ts"

const itemsOf = (value: unknown): ReadonlyArray<unknown> =>
  Predicate.isObjectOrArray(value) ? Object.values(value) : []

const depthOf = (value: unknown): number =>
  Predicate.isObjectOrArray(value) ? 1 + Math.max(0, ...itemsOf(value).map(depthOf)) : 0

const valuesOf = (value: unknown): number => itemsOf(value).reduce<number>((sum, item) => sum + valuesOf(item), 1)

const isLarge = (field: unknown) => Predicate.isObjectOrArray(field) || JSON.stringify(field).length >= 1_002

describe("JsonText", () => {
  it.effect.prop("measures the depth and the values of a text, with any spacing", [anyJson], ([value]) =>
    Effect.sync(() => {
      const size = { depth: depthOf(value), values: valuesOf(value) }
      assert.deepStrictEqual(sizeOf(JSON.stringify(value)), size)
      assert.deepStrictEqual(sizeOf(JSON.stringify(value, undefined, 1).replaceAll("[]", "[ ]")), size)
    })
  )

  it.effect.prop("knows the length of a value's text to the character", [anyJson], ([value]) =>
    Effect.sync(() => {
      const { length } = JSON.stringify(value)
      assert.deepStrictEqual([isLongerThan(value, length - 1), isLongerThan(value, length)], [true, false])
    })
  )

  it.effect.prop("estimates at least a sixth of the length of a value's text", [anyJson], ([value]) =>
    Effect.sync(() => assert.isAtLeast(6 * estimateLength(value), JSON.stringify(value).length))
  )

  it("takes a value that contains itself for longer than any limit, but gives it a finite estimate", () => {
    const cyclic: Array<unknown> = []
    cyclic.push(cyclic)
    assert.isTrue(isLongerThan(cyclic, 1e9))
    assert.isFinite(estimateLength(cyclic))
  })

  it.effect.prop(
    "outlines a message in the same way wherever its text is split",
    [anyJson, anyJson, Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 60 }))],
    ([one, other, at]) =>
      Effect.sync(() => {
        const fields = { one, tricky: '"]}\\', other, long: "x".repeat(2_000), msg_id: 7 }
        const text = JSON.stringify({ body: fields, src: "c1" })

        const expected = { body: Record.map(fields, (field) => (isLarge(field) ? [] : field)), src: "c1" }
        const outlined = [text.slice(0, at), text.slice(at)].reduce(outline, emptyOutline)
        assert.strictEqual(outlined.text, JSON.stringify(expected))
      })
  )
})
