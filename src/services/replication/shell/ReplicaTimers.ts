/** The timers of a replica. A step decides when a timer starts, and the timer's `Schedule` when it fires. */
import { Clock, Duration, Effect, HashMap, Option, Ref, Schedule, type Scope } from "effect"
import { backOff } from "../../Policy.ts"
import { makeAlarms, type Timers } from "../../Timers.ts"
import type { Flush } from "../Flush.ts"
import * as RepairPolicy from "../RepairPolicy.ts"
import { type Action, nameOf, type Scheduled, type Timer, type TimerName } from "../replica/ReplicaEvent.ts"

export interface ReplicaTimers {
  /** Fires a timer after the next delay of its schedule. */
  start(action: Extract<Action, { _tag: "StartTimer" }>): Effect.Effect<void>
  /**
   * Fires the timer `flush` when the policy says so, unless it is going to fire earlier. If the policy says "now", the
   * caller has to flush.
   */
  flush(action: Extract<Action, { _tag: "Flush" }>): Effect.Effect<"now" | "later">
}

export const make = Effect.fnUntraced(function* (
  flush: Flush,
  repair: RepairPolicy.RepairPolicy,
  fire: (timer: Timer) => Effect.Effect<void>
): Effect.fn.Return<ReplicaTimers, never, Timers | Scope.Scope> {
  const clock = yield* Clock.Clock
  const alarms = yield* makeAlarms<TimerName>()
  const started = yield* Ref.make(HashMap.empty<TimerName, NextDelay<unknown>>())
  const flushes = { leaf: yield* run(flush.leaf), hub: yield* run(flush.hub) }
  const flushAt = yield* Ref.make(Number.POSITIVE_INFINITY)
  // The flush yields first: a resumed process runs timers before it reads messages, whose items should join the flush.
  const fireFlush = Effect.all([Effect.yieldNow, Ref.set(flushAt, Number.POSITIVE_INFINITY), fire({ _tag: "flush" })])

  const restart = (timer: Scheduled) =>
    Effect.tap(delaysOf(timer, repair), (next) => Ref.update(started, HashMap.set(nameOf(timer), next)))

  return {
    start: Effect.fnUntraced(function* ({ isRestart, timer }) {
      const running = HashMap.get(yield* Ref.get(started), nameOf(timer))
      const next = isRestart || Option.isNone(running) ? yield* restart(timer) : running.value
      const delay = yield* next(clock.currentTimeMillisUnsafe(), undefined)
      yield* alarms.set(nameOf(timer), Duration.max(delay, minDelay), fire(timer))
    }),

    flush: Effect.fnUntraced(function* ({ as, news }) {
      const now = clock.currentTimeMillisUnsafe()
      const delay = yield* flushes[as](now, news)
      if (Duration.isZero(delay)) {
        return "now"
      }
      const at = now + Duration.toMillis(delay)
      if (at < (yield* Ref.getAndUpdate(flushAt, (planned) => Math.min(planned, at)))) {
        yield* alarms.set("flush", delay, Effect.asVoid(fireFlush))
      }
      return "later"
    })
  }
})

/** The shortest delay of a timer. Timers restart themselves, so without a delay no message could ever be handled. */
const minDelay = Duration.millis(1)

/** Starts the schedule of a timer. */
export const delaysOf = (timer: Scheduled, repair: RepairPolicy.RepairPolicy): Effect.Effect<NextDelay<unknown>> =>
  run(scheduleOf(timer, repair))

/** The schedule of each timer. None of them ends, since a replica that stopped asking would never get lost items. */
const scheduleOf = (timer: Scheduled, repair: RepairPolicy.RepairPolicy): Schedule.Schedule<unknown> => {
  switch (timer._tag) {
    case "quiet":
      return Schedule.jittered(Schedule.concat(repair.quiet, RepairPolicy.standard.quiet))
    case "follow-up":
      return Schedule.jittered(backOff(repair.gapAfter, repair.unrest))
    case "confirm":
    case "hub":
      return backOff(repair.confirmAfter, repair.confirmAtMost)
    case "period":
      return Schedule.spaced(RepairPolicy.millisOf(repair).period)
    case "start":
      return Schedule.spaced(repair.unrest)
    case "gap":
    case "catch up":
      return backOff(repair.gapAfter, repair.unrest)
  }
}

/** Returns the next delay of a running schedule. Once the schedule has ended, the delay is zero. */
export type NextDelay<Input> = (now: number, input: Input) => Effect.Effect<Duration.Duration>

const run = <Input>(schedule: Schedule.Schedule<unknown, Input>): Effect.Effect<NextDelay<Input>> =>
  Effect.map(
    Schedule.toStep(schedule),
    (step) => (now, input) =>
      Effect.matchEager(step(now, input), { onSuccess: ([, delay]) => delay, onFailure: () => Duration.zero })
  )
