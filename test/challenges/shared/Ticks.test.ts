import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import * as Ticks from "../../../src/challenges/shared/Ticks.ts"
import * as Incarnation from "../../../src/services/shared/Incarnation.ts"

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const incarnationAt = (millis: number) => Effect.andThen(TestClock.setTime(millis), Incarnation.make)

describe("Ticks", () => {
  it.effect.prop(
    "allows only ticks below the first tick of an incarnation that starts at the same time",
    [between(0, 19), between(0, 50)],
    ([start, uptime]) =>
      Effect.gen(function* () {
        const since = yield* incarnationAt(start)
        const restarted = yield* incarnationAt(start + uptime)
        assert.isTrue(Ticks.isTooEarly(since, Ticks.first(since, restarted), start + uptime))
      })
  )

  it.effect("makes a tick wait for up to a second, and takes a later tick for the work of a wrong clock", () =>
    Effect.gen(function* () {
      const since = yield* incarnationAt(0)
      const isTooEarly = (tick: number) => Ticks.isTooEarly(since, tick, 10)
      assert.deepStrictEqual([0, 1, 4_000, 4_001].map(isTooEarly), [false, true, true, false])
    })
  )
})
