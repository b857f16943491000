/**
 * The named timers of a state machine.
 *
 * Every message from a leader restarts a follower's timer, and a new fiber for each restart would be costly. So a timer
 * that becomes due later only notes that time. Its fiber wakes as planned, and then waits for the rest.
 *
 * A replacement of `Timers` gets every start with its schedule instead, because it may change when the timer is due.
 */
import { Duration, Effect, FiberMap, Schedule, type Scope } from "effect"
import { nowMillis, punctual } from "../Time.ts"
import { areStandard, Timers } from "../Timers.ts"

export interface MachineTimers {
  /** Runs `fire` after each delay of a schedule. Replaces a running timer of the same name. */
  start(name: string, schedule: Schedule.Schedule<unknown>, fire: Effect.Effect<void>): Effect.Effect<void>
  stop(name: string): Effect.Effect<void>
  readonly stopAll: Effect.Effect<void>
}

/** Closing the scope stops all timers. */
export const make: Effect.Effect<MachineTimers, never, Timers | Scope.Scope> = Effect.gen(function* () {
  const timers = yield* Timers
  const fibers = yield* FiberMap.make<string>()
  // Mutable, like the `FiberMap`, because a restart must see in one step when the timer's fiber wakes.
  const running = new Map<string, Timer>()
  const replace = (name: string, timer: Effect.Effect<never>) => Effect.asVoid(FiberMap.run(fibers, name, timer))

  const setDue = (name: string, due: Due): Effect.Effect<void> => {
    const timer = running.get(name)
    if (timer !== undefined && timer.wakesAt <= due.at) {
      timer.due = due
      return Effect.void
    }
    const sooner = { due, wakesAt: due.at }
    running.set(name, sooner)
    return replace(name, run(sooner))
  }

  return {
    start: (name, schedule, fire) =>
      areStandard(timers)
        ? Effect.flatMap(firstDue(schedule, fire), (due) => setDue(name, due))
        : replace(name, Effect.scoped(Effect.andThen(timers.recur(name, schedule, fire), Effect.never))),
    stop: (name) => Effect.suspend(() => (running.delete(name), FiberMap.remove(fibers, name))),
    stopAll: Effect.suspend(() => (running.clear(), FiberMap.clear(fibers)))
  }
})

interface Timer {
  due: Due
  /** When the timer's fiber wakes, which is never after the timer is due. */
  wakesAt: number
}

/** The end of one delay of a schedule. */
interface Due {
  /** The time on the monotonic clock, in milliseconds. It is infinite once the schedule has ended. */
  readonly at: number
  /** Fires the timer, and begins the next delay. */
  readonly fire: Effect.Effect<Due>
}

const firstDue = (schedule: Schedule.Schedule<unknown>, fire: Effect.Effect<void>): Effect.Effect<Due> =>
  Effect.flatMap(Schedule.toStep(punctual(schedule)), (step) => {
    const next: Effect.Effect<Due> = Effect.flatMap(nowMillis, (now) =>
      Effect.match(step(now, undefined), {
        onSuccess: ([, delay]) => ({ at: now + Duration.toMillis(delay), fire: Effect.andThen(fire, next) }),
        onFailure: () => ({ at: Infinity, fire: Effect.never })
      })
    )
    return next
  })

/** Fires a timer whenever it is due. It reads the clock after each sleep, so an early real timer does no harm. */
const run = Effect.fnUntraced(function* (timer: Timer): Effect.fn.Return<never> {
  while (true) {
    const now = yield* nowMillis
    const { due } = timer
    timer.wakesAt = due.at
    if (due.at - now > roundingMillis) {
      yield* Effect.sleep(due.at - now)
    } else {
      const next = yield* due.fire
      // A restart during the firing takes precedence.
      timer.due = timer.due === due ? next : timer.due
    }
  }
})

/** A `TestClock` that is set to a date cannot add a fraction of a microsecond to its time. */
const roundingMillis = 0.001
