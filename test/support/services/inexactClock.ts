/** Runs calls and timers on a clock whose timers are as inexact as real ones. */
import { Clock, Duration, Effect, Fiber, type Schedule } from "effect"
import { TestClock } from "effect/testing"
import { makePendingCalls } from "../../../src/services/node/PendingCalls.ts"
import { settle } from "./settle.ts"

/**
 * Runs a program for `millis`, on a clock whose nth timer fires `offMillis(n)` later than it should. Returns the times
 * at which the program ran `record`, counted from its start.
 */
export const timesOn = Effect.fnUntraced(function* (
  offMillis: (timer: number) => number,
  millis: number,
  program: (record: Effect.Effect<void>) => Effect.Effect<unknown>
) {
  const clock = yield* Clock.Clock
  const began = clock.currentTimeMillisUnsafe()
  const elapsed = () => clock.currentTimeMillisUnsafe() - began
  const [times, dues]: Array<Array<number>> = [[], []]
  const sleep = (delay: Duration.Duration) =>
    Effect.suspend(() => {
      // Like Effect's own clock, this sets no timer for a delay of zero.
      const length = Duration.isZero(delay) ? 0 : Math.max(Duration.toMillis(delay) + offMillis(dues.length), 0.25)
      return length === 0 ? Effect.yieldNow : (dues.push(elapsed() + length), clock.sleep(Duration.millis(length)))
    })
  const fiber = yield* program(Effect.sync(() => void times.push(elapsed()))).pipe(
    Effect.provideService(Clock.Clock, Object.assign(Object.create(clock), { sleep })),
    Effect.forkChild
  )
  yield* settle
  for (let timer = 0; dues[timer] <= millis; timer++) {
    yield* Effect.andThen(TestClock.adjust(dues[timer] - elapsed()), settle)
  }
  yield* Fiber.interrupt(fiber)
  return times
})

/** The times at which a call to a silent peer sends its request, and then the time of its timeout. */
export const timesOfCall = (
  schedule: Schedule.Schedule<unknown>,
  offMillis: (timer: number) => number,
  millis: number,
  errors: Array<string> = []
) =>
  timesOn(offMillis, millis, (record) =>
    Effect.catch(
      Effect.scoped(Effect.flatMap(makePendingCalls(), ({ call }) => call("ping", "n1", () => record, { schedule }))),
      ({ text }) => Effect.map(record, () => errors.push(text))
    )
  )

/** The ways in which the timers of a running process are off, by at most `maxOffMillis`. */
export const inexactTimers = [
  { timers: "early", offMillis: () => -0.75 },
  { timers: "late", offMillis: () => 1.25 },
  { timers: "very late", offMillis: () => 20 },
  { timers: "early and late", offMillis: (timer: number) => [-1, 3, -0.5, -0.5, 12][timer % 5]! }
]

export const maxOffMillis = 21
