import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Schema } from "effect"

const inputsOfCheck = Effect.gen(function* () {
  const inputs: Array<number> = []
  yield* Arbitrary.checkEffect(Arbitrary.schema(Schema.Int), (input) => inputs.push(input) > 0)
  return inputs
})

describe("property tests", () => {
  it.effect("get the same inputs in every run", () =>
    Effect.gen(function* () {
      const first = yield* inputsOfCheck
      assert.isAbove(new Set(first).size, 1)
      assert.deepStrictEqual(yield* inputsOfCheck, first)
    })
  )
})
