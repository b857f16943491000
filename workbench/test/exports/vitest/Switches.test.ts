import { assert, describe, it } from "@effect/vitest"
import { Array, Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import * as Switches from "../../../exports/vitest/Switches.ts"
import { Search, type Switch } from "../../../world/time/FiberOrder.ts"

const drawn = Array.makeBy(64, (index): Switch => [100 + index, 2])

/** Explains a test that needs one of its seed's switches. Each of its runs takes these times on the test clock. */
const summaryOf = Effect.fnUntraced(function* (millis: { readonly test: number; readonly hooks: number }) {
  let runs = 0
  const again = Effect.gen(function* () {
    const { onSwitch, switches = drawn } = yield* Search
    switches.forEach((made) => switches === drawn && onSwitch?.(made))
    runs++
    yield* TestClock.adjust(millis.test + millis.hooks)
    return switches.some(([turn, operation]) => turn === 140 && operation === 2) ? "fails" : undefined
  })
  const hookMillis = () => runs * millis.hooks
  return (yield* Switches.explain({ mode: "random", failure: "fails", again, hookMillis }))[0]!
})

describe("the search for the fewest switches", () => {
  it.effect.each([0, 2_000, 5_000])("finds the one switch although the hooks of each run take %i ms", (hooks) =>
    Effect.map(summaryOf({ test: 10, hooks }), (summary) => assert.include(summary, "fails with 1."))
  )

  it.effect.each([
    [{ test: 5_000, hooks: 0 }, 15_000],
    [{ test: 0, hooks: 30_000 }, 120_000]
  ] as const)("ends at its time limit with runs of %j ms", ([millis, limit]) =>
    Effect.gen(function* () {
      assert.notInclude(yield* summaryOf(millis), "fails with 1.")
      // One run passes the limit, and one more is recorded.
      assert.strictEqual(yield* Clock.currentTimeMillis, limit + 2 * (millis.test + millis.hooks))
    })
  )
})
