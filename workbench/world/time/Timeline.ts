/**
 * The time of a test: a clock and a way to schedule events. `VirtualTime` implements it for nodes in this process, and
 * `realTime` for processes.
 *
 * Times are numbers of nanoseconds, which are exact for a hundred days. `BigInt` and `Duration` would cost more than
 * the events that are scheduled.
 */
import { Clock, Duration, Effect, FiberSet, type Scope } from "effect"
import * as EventQueue from "./EventQueue.ts"

export interface Timeline {
  /** Nanoseconds since the start. */
  nowNanos(): number

  /** Runs `event` after `delayNanos`. Events of the same instant happen in the order in which they were scheduled. */
  after(delayNanos: number, event: () => void): void
}

/**
 * A timeline in real time, from 0 on the monotonic time of the current `Clock`. Closing the scope drops all pending
 * events.
 *
 * Events happen in order, and to the millisecond, which is the resolution of timers. Events that are due within half a
 * millisecond use no timer; they all wait for the same turn of the scheduler. That turn also runs the events that they
 * schedule without a delay, within {@link chained}. An inbox schedules each delivery from the one before, and would
 * otherwise deliver only one message per turn.
 */
export const realTime: Effect.Effect<Timeline, never, Scope.Scope> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const run = yield* FiberSet.makeRuntime()
  const beganNanos = clock.monotonicTimeNanosUnsafe()
  const nowNanos = () => Number(clock.monotonicTimeNanosUnsafe() - beganNanos)

  let isOpen = true
  yield* Effect.addFinalizer(() => Effect.sync(() => (isOpen = false)))

  // Events stay in this list until their turn ends, so a turn is pending or running whenever the list is not empty.
  const soon: Array<() => void> = []
  const runSoon: Effect.Effect<void> = Effect.map(Effect.yieldNow, () => {
    const waiting = soon.length
    const endNanos = nowNanos() + chained.maxNanos
    const isInTurn = (index: number): boolean =>
      isOpen && (index < waiting || (index < waiting + chained.maxEvents && nowNanos() < endNanos))
    let next = 0
    try {
      while (next < soon.length && isInTurn(next)) {
        soon[next++]!()
      }
    } finally {
      soon.splice(0, next)
      if (soon.length > 0) {
        run(runSoon)
      }
    }
  })

  // Each event has a timer, but timers fire in no particular order. So any timer runs the earliest event.
  const later = EventQueue.make()
  const runSoonest = Effect.sync(() => later.take()?.run?.())

  return {
    nowNanos,
    after: (delayNanos, event) => {
      if (delayNanos >= halfMilliNanos) {
        later.add(nowNanos() + delayNanos, event)
        run(Effect.andThen(clock.sleep(Duration.millis(delayNanos / nanosPerMilli)), runSoonest))
      } else if (soon.push(event) === 1) {
        run(runSoon)
      }
    }
  }
})

const nanosPerMilli = 1_000_000
const halfMilliNanos = 500_000

/** The bounds on the events that join a running turn. They keep a flood from starving timers, pipes and signals. */
const chained = { maxEvents: 1000, maxNanos: 20 * nanosPerMilli } as const

/** The monotonic time of the current `Clock` in nanoseconds, for loops that compute the time of their next event. */
export const nowNanos: Effect.Effect<number> = Effect.clockWith((clock) => Effect.succeed(nowOf(clock)))

/** Sleeps until {@link nowNanos} is at least `nanos`. Does not yield if that time has passed. */
export const sleepUntil = (nanos: number): Effect.Effect<void> =>
  Effect.clockWith((clock) => {
    const leftNanos = Math.ceil(nanos - nowOf(clock))
    return leftNanos > 0 ? clock.sleep(Duration.nanos(BigInt(leftNanos))) : Effect.void
  })

const nowOf = (clock: Clock.Clock): number => Number(clock.monotonicTimeNanosUnsafe())

/** A duration in nanoseconds. May be infinite. */
export const toNanos = (duration: Duration.Duration): number => Duration.toSeconds(duration) * 1e9
