import { Clock, Effect, Layer } from "effect"

/** A wall clock that is ahead by this many milliseconds. */
export const clockAhead = (by: number) =>
  Layer.effect(
    Clock.Clock,
    Effect.map(Clock.Clock, (clock) => ({
      ...clock,
      currentTimeMillis: Effect.map(clock.currentTimeMillis, (millis) => millis + by)
    }))
  )
