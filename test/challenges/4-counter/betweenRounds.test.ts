import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Schedule } from "effect"
import { betweenRounds } from "../../../src/challenges/4-counter/perNode.ts"

describe("the interval between rounds of the per-node strategy", () => {
  it.effect("grows after two rounds without changes, and shrinks after a change", () =>
    Effect.gen(function* () {
      const next = yield* Schedule.toStep(betweenRounds)
      const delays: Array<number> = []
      for (const isNew of [undefined, false, false, true, true, false, false, true]) {
        const [, delay] = yield* next(0, isNew)
        delays.push(Duration.toMillis(delay))
      }
      assert.deepStrictEqual(delays, [1500, 1650, 1650, 1500, 1500, 1500, 1650, 1500])
    })
  )
})
