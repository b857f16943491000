/** Lets a test that was written for the `TestClock` run in simulated time. */
import { Clock, Context, Duration, Effect, Scheduler } from "effect"
import type { TestClock } from "effect/testing"

/** What the methods need from the simulation, see `VirtualTime`. */
export interface Simulation {
  /** Waits until no fiber is ready and no event is due. With `forEver`, it also waits for all later events. */
  readonly untilIdle: (forEver: boolean) => Effect.Effect<void>
  readonly hold: () => void
  readonly release: () => void
}

/** Adds the methods that `TestClock.adjust`, `setTime` and `withLive` call on the current clock. */
export const asTestClock = (
  clock: Clock.Clock,
  { hold, release, untilIdle }: Simulation
): Omit<TestClock.TestClock, "stateUnsafe"> & { readonly movesByItself: true } => {
  /** As on the `TestClock`, all fibers that wake meanwhile have run when it returns. */
  const adjust = (input: Duration.Input): Effect.Effect<void> => {
    const duration = Duration.fromInputUnsafe(input)
    return Duration.isFinite(duration) ? Effect.andThen(clock.sleep(duration), untilIdle(false)) : untilIdle(true)
  }
  return {
    ...clock,
    // `isTestClock` reads this mark. Simulated time waits for all fibers already, and lets a call time out.
    movesByItself: true,
    adjust,
    setTime: (millis) =>
      Effect.flatMap(clock.currentTimeMillis, (now) =>
        millis >= now
          ? adjust(millis - now)
          : Effect.die(new Error(`Simulated time is at ${now}, and cannot go back to ${millis}: use TestClock.adjust`))
      ),
    // Simulated time stands still meanwhile, and runs no fiber, so the effect needs the usual scheduler too.
    withLive: <A, E, R>(effect: Effect.Effect<A, E, R>) =>
      Effect.contextWith((context: Context.Context<R>) =>
        Effect.callback<A, E>((resume) => {
          hold()
          const live = Context.omit(Clock.Clock, Scheduler.Scheduler)(context) as Context.Context<R>
          const fiber = Effect.runForkWith(live)(effect)
          fiber.addObserver((exit) => {
            resume(exit)
            release()
          })
          return Effect.sync(() => fiber.interruptUnsafe())
        })
      )
  }
}
