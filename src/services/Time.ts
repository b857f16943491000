/** Elapsed time, deadlines and schedules on the monotonic clock. Unlike the wall clock, it is never set back. */
import { Cause, Clock, Duration, Effect, Schedule } from "effect"
import { Timeout } from "../protocol/RpcError.ts"

/** Reads the monotonic clock in milliseconds. Only the difference between two readings on one node has a meaning. */
export const nowMillis: Effect.Effect<number> = Clock.clockWith((clock) => Effect.succeed(nowMillisUnsafe(clock)))

export const nowMillisUnsafe = (clock: Clock.Clock): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6

/** Gives an effect a deadline. It is then interrupted, and fails with a `Timeout` that has this text. */
export const within =
  (duration: Duration.Input, text: string) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E | Timeout, R> =>
    Effect.timeoutOrElse(effect, { duration, orElse: () => Effect.fail(new Timeout({ text })) })

/** Makes a schedule of retries {@link punctual}, and lets it follow the monotonic clock. */
export const monotonic = <Output, Input>(
  schedule: Schedule.Schedule<Output, Input>
): Schedule.Schedule<Output, Input> => onMonotonicClock(punctual(schedule, unknownDuration))

/**
 * Makes a schedule follow the monotonic clock. `Schedule.fixed` and `Schedule.upTo` otherwise use the wall clock. The
 * schedule starts at its first step, so a retry that is never needed costs little.
 */
export const onMonotonicClock = <Output, Input>(
  schedule: Schedule.Schedule<Output, Input>
): Schedule.Schedule<Output, Input> =>
  Schedule.fromStep(
    Effect.map(
      Effect.cached(Schedule.toStep(schedule)),
      (start) => (_wallMillis: number, input: Input) =>
        Effect.flatMap(start, (step) => Effect.flatMap(nowMillis, (now) => step(now, input)))
    )
  )

/**
 * Hides the inaccuracy of real timers from a schedule. A timer that fires a little early would give `Schedule.fixed` an
 * extra step for the rest, and one that fires a little late would cost `Schedule.upTo({ duration })` its last step. So
 * the schedule sees the time at which the timer was due, and the next delay makes up for the difference. A longer
 * lateness, such as a pause of the process, is not hidden.
 *
 * `workMillis` returns how long the caller has worked between the last timer and this step.
 */
export const punctual = <Output, Input, Env>(
  schedule: Schedule.Schedule<Output, Input, never, Env>,
  workMillis: () => number = () => 0
): Schedule.Schedule<Output, Input, never, Env> =>
  Schedule.fromStep(
    Effect.map(Schedule.toStep(schedule), (step) => {
      // Each run of the schedule has its own state, as in Effect's schedules.
      let due = -Infinity
      let tolerance = 0
      return (now: number, input: Input) => {
        const expected = now < due ? due : due + workMillis()
        const time = Math.abs(now - expected) <= tolerance ? expected : now
        return Effect.map(step(time, input), ([output, delay]): [Output, Duration.Duration] => {
          const millis = Duration.toMillis(delay)
          due = endOfDelay(time, millis)
          tolerance = Math.min(Math.max(millis / 2, toleranceMillis.minimum), toleranceMillis.maximum)
          // Timers count whole milliseconds. The remainder is carried over in `due`.
          const late = Math.trunc(now - time)
          return [output, late === 0 ? delay : Duration.millis(Math.max(millis - late, millis / 2))]
        })
      }
    })
  )

/**
 * Adds a delay to a time, and never rounds down. Otherwise `Schedule.fixed(1000 / 30)` would wake just before the end
 * of its interval, and get an extra step for the rest. An exact sum stays exact, which `Schedule.upTo` needs.
 */
const endOfDelay = (time: number, millis: number): number => {
  // A `Duration` counts whole nanoseconds, so a delay that needs all those digits has probably lost a fraction of one.
  const delay = Math.round(millis * 1e6) % 1_000 === 0 ? millis : millis + 1e-6
  const end = time + delay
  return end - time < delay ? end + Math.abs(end) * Number.EPSILON : end
}

/**
 * A timer counts as punctual if it is off by at most half of its delay, within these bounds. Node's timers fire up to a
 * millisecond early, and the wall clock drops the fraction of another.
 */
const toleranceMillis = { minimum: 2, maximum: 50 }

/** The work between two retries may take any time, so only early timers can be recognised. */
const unknownDuration = (): number => Infinity

/** Like `Effect.retry`, with a {@link monotonic} schedule. */
export const retry = <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  schedule: Schedule.Schedule<unknown, E>
): Effect.Effect<A, E, R> => Effect.retry(effect, monotonic(schedule))

/** Like `Effect.retry`, but begins the schedule only after an error. That is cheaper if the effect usually succeeds. */
export const retryAfterError = <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  schedule: Schedule.Schedule<unknown, E>
): Effect.Effect<A, E, R> =>
  Effect.catch(effect, (error) => {
    // The first attempt of the retry has taken place already, so it only repeats that error for the schedule.
    const attempt = Schedule.CurrentMetadata.use(({ attempt }) => (attempt === 0 ? Effect.fail(error) : effect))
    return Effect.retry(attempt, schedule)
  })

/**
 * The steps of a schedule that begin before a timeout, and at least one. The last step lasts exactly until the timeout.
 * The output is the length of the step.
 */
export const endingAfter = (
  schedule: Schedule.Schedule<unknown>,
  timeout: Duration.Duration
): Schedule.Schedule<Duration.Duration> =>
  Schedule.fromStep(
    Effect.map(Schedule.toStep(schedule), (step) => {
      // Each run of the schedule has its own state, as in Effect's schedules.
      let end: number | undefined
      let isLast = false
      return (now: number, input: unknown) => {
        if (isLast || (end !== undefined && end <= now)) {
          return Cause.done(timeout)
        }
        const left = (end ??= now + Duration.toMillis(timeout)) - now
        const upToEnd = (delay: Duration.Duration): [Duration.Duration, Duration.Duration] => {
          isLast = Duration.toMillis(delay) >= left
          const length = isLast ? Duration.millis(left) : delay
          return [length, length]
        }
        return Effect.match(step(now, input), {
          onSuccess: ([, delay]) => upToEnd(delay),
          onFailure: () => upToEnd(timeout)
        })
      }
    })
  )
