/**
 * The named timers of a state machine.
 *
 * Every message from a leader restarts a follower's timer, and a new fiber for each restart would be costly. So a timer
 * that becomes due later only notes that time. Its fiber wakes as planned, and then waits for the rest.
 */
import { Duration, Effect, FiberMap, Schedule, type Scope } from "effect"
import { nowMillis } from "../Time.ts"
import { sleep, Timers } from "../Timers.ts"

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

  const run = Effect.fnUntraced(function* (name: string, timer: Timer): Effect.fn.Return<never> {
    while (true) {
      const { due } = timer
      timer.wakesAt = due.at
      yield* sleep(timers, name, Math.max(due.at - (yield* nowMillis), 0))
      const next = timer.due === due ? yield* due.fire : due
      // A restart during the sleep or the firing takes precedence.
      timer.due = timer.due === due ? next : timer.due
    }
  })

  const setDue = (name: string, due: Due): Effect.Effect<void> => {
    const timer = running.get(name)
    if (timer !== undefined && timer.wakesAt <= due.at) {
      timer.due = due
      return Effect.void
    }
    const sooner = { due, wakesAt: due.at }
    running.set(name, sooner)
    return Effect.asVoid(FiberMap.run(fibers, name, run(name, sooner)))
  }

  return {
    start: (name, schedule, fire) => Effect.flatMap(firstDue(schedule, fire), (due) => setDue(name, due)),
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
  Effect.flatMap(Schedule.toStep(schedule), (step) => {
    const next: Effect.Effect<Due> = Effect.flatMap(nowMillis, (now) =>
      Effect.match(step(now, undefined), {
        onSuccess: ([, delay]) => ({ at: now + Duration.toMillis(delay), fire: Effect.andThen(fire, next) }),
        onFailure: () => ({ at: Infinity, fire: Effect.never })
      })
    )
    return next
  })
