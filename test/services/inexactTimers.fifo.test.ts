/** A schedule must mean the same if timers fire a little early or late, and must go on after a pause of the process. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { TestClock } from "effect/testing"
import * as Time from "../../src/services/Time.ts"
import { Timers } from "../../src/services/Timers.ts"
import { inexactTimers, maxOffMillis, timesOfCall, timesOn } from "../support/services/inexactClock.ts"

const [fixed, spaced] = [Schedule.fixed(200), Schedule.spaced(200)]

const schedules = Object.entries({
  fixed,
  "fixed, five times": Schedule.upTo(fixed, { times: 5 }),
  "fixed, for a second": Schedule.upTo(fixed, { duration: 1_000 }),
  "monotonic and fixed, five times": Time.monotonic(Schedule.upTo(fixed, { times: 5 })),
  spaced,
  "spaced, for a second": Schedule.upTo(spaced, { duration: 1_000 }),
  "windowed, five times": Schedule.upTo(Schedule.windowed(200), { times: 5 }),
  "exponential, four times": Schedule.upTo(Schedule.exponential(100), { times: 4 })
}).map(([name, schedule]) => ({ name, schedule }))

const timesOfTimer = (schedule: Schedule.Schedule<unknown>, offMillis: (timer: number) => number) =>
  timesOn(offMillis, 2_900, (record) =>
    Timers.use((timers) => Effect.andThen(timers.recur("test", schedule, record), Effect.never)).pipe(
      Effect.provide(Timers.layer),
      Effect.scoped
    )
  )

const users = [
  { user: "a call", timesOf: (schedule, offMillis) => timesOfCall(schedule, offMillis, 2_900) },
  { user: "a timer", timesOf: timesOfTimer }
] satisfies ReadonlyArray<{ user: string; timesOf: typeof timesOfTimer }>

describe.each(users)("$user", ({ timesOf }) => {
  describe.each(inexactTimers)("whose timers fire $timers", ({ offMillis }) => {
    it.effect.each(schedules)("has the same steps as on an exact clock: $name", ({ schedule }) =>
      Effect.gen(function* () {
        const [exact, seen] = [yield* timesOf(schedule, () => 0), yield* timesOf(schedule, offMillis)]
        assert.isAtLeast(exact.length, 4)
        assert.lengthOf(seen, exact.length)
        seen.forEach((time, index) => assert.closeTo(time, exact[index]!, maxOffMillis))
      })
    )
  })

  describe.each([0, Date.UTC(2026, 0)])("that begins at the time %d", (start) => {
    const timesFromStart = (schedule: Schedule.Schedule<unknown>) =>
      Effect.andThen(
        TestClock.setTime(start),
        timesOf(schedule, () => 0)
      )

    it.effect.each([1_000 / 30, 1_000 / 7, 100.1, 62.5])("has one step in each fixed interval of %d ms", (millis) =>
      Effect.gen(function* () {
        const times = yield* timesFromStart(Schedule.upTo(Schedule.fixed(millis), { times: 12 }))
        assert.isAtLeast(times.length, 12)
        times.slice(1).forEach((time, index) => assert.closeTo(time - times[index]!, millis, 0.01))
      })
    )

    it.effect("keeps the step that begins exactly at the end of a duration", () =>
      Effect.map(timesFromStart(Schedule.upTo(Schedule.spaced(62.5), { duration: 250 })), (times) =>
        assert.strictEqual(times.at(-1), 312.5)
      )
    )
  })

  describe.each([120, 250, 600, 601.5])("that is paused for %d ms", (pause) => {
    it.effect.each([
      { when: "once", isPaused: (timer: number) => timer === 1 },
      { when: "twice in a row", isPaused: (timer: number) => timer < 2 }
    ])("$when goes on at a fixed interval", ({ isPaused }) =>
      Effect.gen(function* () {
        const times = yield* timesOf(fixed, (timer) => (isPaused(timer) ? pause : 0.5))
        const late = times.filter((time) => time > 1_850)
        assert.isAtLeast(late.length, 5)
        late.slice(1).forEach((time, index) => assert.closeTo(time - late[index]!, 200, 2))
      })
    )
  })
})

it.effect("a call reports its timeout without the inaccuracy of its timers", () =>
  Effect.gen(function* () {
    const schedule = Schedule.upTo(fixed, { times: 5 })
    const texts: Array<string> = []
    yield* timesOfCall(schedule, () => 7, 2_000, texts)
    assert.deepStrictEqual(texts, ["no reply to ping from n1 within 1s"])
  })
)
