import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as DeltaDebugging from "../../../search/shrink/Shrink.ts"

describe("delta debugging", () => {
  it.effect("finds the elements that a failure needs, in few tries", () =>
    Effect.gen(function* () {
      let tried = 0
      const needed = [17, 400, 401]
      const found = yield* DeltaDebugging.minimize(
        Array.from({ length: 1000 }, (_, index) => index),
        (part) =>
          Effect.sync(() => {
            tried += 1
            return needed.every((item) => part.includes(item))
          })
      )
      assert.deepStrictEqual(found, needed)
      assert.isBelow(tried, 80)
    })
  )

  it.effect.prop(
    "leaves no element that could be removed on its own, for any failure",
    [Schema.Array(Schema.Int), Schema.Int],
    ([items, salt]) =>
      Effect.gen(function* () {
        // The predicate is not monotonic: a part may fail although a larger part does not.
        const fails = (part: ReadonlyArray<number>) =>
          part.length === items.length || (part.length > 0 && part.reduce((sum, item) => sum ^ item, salt) % 3 === 0)
        const found = yield* DeltaDebugging.minimize(items, (part) => Effect.succeed(fails(part)))
        assert.isTrue(fails(found))
        for (const index of found.keys()) {
          assert.isFalse(found.length > 1 && fails(found.toSpliced(index, 1)))
        }
      })
  )
})
