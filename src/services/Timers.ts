/** Background work of a node: repeated on a schedule, or run once after a delay. */
import { Cause, Context, Duration, Effect, FiberMap, FiberSet, Layer, Schedule, type Scope } from "effect"

/**
 * Recurring work of a node, such as a gossip round. Unlike a plain `Effect.repeat`, a timer continues after a failed
 * run, and logs the failure.
 *
 * For work that waits for items instead of time, use a `GroupCommit`.
 *
 * ```ts
 * const timers = yield* Timers
 * yield* timers.recur("gossip", Schedule.jittered(Schedule.spaced("1 second")), gossip)
 * ```
 */
export class Timers extends Context.Service<
  Timers,
  {
    /**
     * Runs `effect` after each delay of `schedule`, until the scope closes. Runs do not overlap: a delay starts when
     * the last run has ended. A run that fails or dies is logged, and the timer continues. The schedule's input is the
     * result of the last run, or `undefined` if it failed.
     *
     * `Schedule.jittered` draws each delay from 80 to 120 %, so the timers of several nodes do not fire together.
     */
    recur<Input, E, R, SR>(
      name: string,
      schedule: Schedule.Schedule<unknown, Input | void, never, SR>,
      effect: Effect.Effect<NoInfer<Input> | void, E, R>
    ): Effect.Effect<void, never, R | SR | Scope.Scope>
  }
>()("glomers/services/Timers") {
  static readonly layer = Layer.succeed(
    Timers,
    Timers.of({
      recur: (name, schedule, effect) =>
        Effect.scheduleFrom(
          Effect.catchCause(effect, (cause) =>
            Effect.logWarning("A timer failed, it will run again", cause).pipe(
              Effect.annotateLogs({ component: "Timers", timer: name })
            )
          ),
          undefined,
          schedule
        ).pipe(Effect.forkScoped, Effect.asVoid)
    })
  )
}

/** Makes named one-shot timers of a state machine, which it can restart. Closing the scope cancels all of them. */
export const makeAlarms = Effect.fnUntraced(function* <Name extends string>() {
  const waiting = yield* FiberMap.make<Name>()
  // The work runs in another set, because it may set its own alarm again, which would interrupt it here.
  const working = yield* FiberSet.make()
  return {
    /** Runs `work` after a delay, or at once if the delay is zero. Replaces a pending alarm of the same name. */
    set: (name: Name, after: Duration.Duration, work: Effect.Effect<void>): Effect.Effect<void> =>
      Duration.isZero(after)
        ? work
        : Effect.asVoid(
            FiberMap.run(waiting, name, Effect.delay(FiberSet.run(working, logged(`the alarm "${name}"`)(work)), after))
          )
  }
})

/** Logs an error or defect of background work, which would otherwise be lost: no fiber waits for its result. */
export const logged =
  (work: string) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A | void, never, R> =>
    Effect.catchCause(effect, (cause) =>
      Cause.hasInterruptsOnly(cause) ? Effect.interrupt : Effect.logError(`Died in the background: ${work}`, cause)
    )
