import { Clock, Effect } from "effect"

/** The current clock, whose wall time jumps by `millis` after one second. Its monotonic time does not jump. */
export const jumpingClock = (millis: number): Effect.Effect<Clock.Clock> =>
  Effect.map(Clock.Clock, (clock) => {
    const wallMillis = () => clock.currentTimeMillisUnsafe() + (clock.currentTimeMillisUnsafe() < 1_000 ? 0 : millis)
    const wallNanos = () => BigInt(wallMillis()) * 1_000_000n
    return {
      ...clock,
      currentTimeMillisUnsafe: wallMillis,
      currentTimeMillis: Effect.sync(wallMillis),
      currentTimeNanosUnsafe: wallNanos,
      currentTimeNanos: Effect.sync(wallNanos)
    }
  })
