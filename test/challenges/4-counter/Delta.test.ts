import { assert, describe, it } from "@effect/vitest"
import { Effect, flow, Option, Result, Schema } from "effect"
import * as Delta from "../../../src/challenges/4-counter/Delta.ts"

const max = Number.MAX_SAFE_INTEGER

const add = flow(Delta.add, Effect.fromResult)
const sum = flow(Delta.sum, Effect.fromResult)

const errorOf = (outcome: Delta.Total) =>
  Effect.map(Effect.flip(Effect.fromResult(outcome)), ({ code, text }) => `${code} ${text}`)

describe("Delta", () => {
  it.effect("must not be negative for a grow-only counter, but may be for a PN-counter", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* add("grow-only", 3, 4), 7)
      assert.strictEqual(yield* add("grow-only", 3, 0), 3)
      assert.strictEqual(yield* add("positive-negative", 3, -4), -1)
      assert.match(yield* errorOf(Delta.add("grow-only", 3, -1)), /^12 delta: .*-1/)
    })
  )

  it.effect("allows sums up to the largest safe integer in both directions, and refuses larger ones", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* add("grow-only", max - 1, 1), max)
      assert.strictEqual(yield* add("positive-negative", 1 - max, -1), -max)
      assert.match(yield* errorOf(Delta.add("grow-only", max, 1)), /^14 9007199254740992 /)
      assert.match(yield* errorOf(Delta.add("positive-negative", -max, -1)), /^14 -9007199254740992 /)
      assert.match(yield* errorOf(Delta.add("grow-only", max, max)), /^14 18014398509481982 /)
    })
  )

  it.effect("recovers from a sum that JSON cannot represent", () =>
    Effect.gen(function* () {
      const large = 2n * BigInt(max)
      assert.match(yield* errorOf(Delta.exact(large)), /^14 /)
      assert.strictEqual(yield* add("positive-negative", large, -max), max)
    })
  )

  it.effect("adds without rounding intermediate sums", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* sum([]), 0)
      assert.strictEqual(yield* sum([max, max, 2, -max, -max]), 2)
      assert.match(yield* errorOf(Delta.sum([max, 2])), /^14 9007199254740993 /)
    })
  )

  it("skips the invalid additions of a batch, and applies the others in order", () => {
    const [total, outcomes] = Delta.addAll("grow-only", 1, [2, -1, max, 4])
    assert.deepStrictEqual([total, outcomes.map(Result.getOrNull)], [7, [3, null, null, 7]])
  })

  it.effect.prop("gives an exact sum or an error", [Schema.Int, Schema.Int], ([total, delta]) =>
    Effect.gen(function* () {
      const exact = BigInt(total) + BigInt(delta)
      const added = yield* Effect.option(add("positive-negative", total, delta))
      const expected = exact <= BigInt(max) && exact >= -BigInt(max) ? [exact] : []
      assert.deepStrictEqual(Option.toArray(added).map(BigInt), expected)
    })
  )
})
