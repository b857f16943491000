/** The clock with a state of its own, which released programs use. The namespace `HybridLogicalClock` exports it. */
import { Clock, Effect } from "effect"
import { isPossible, observe, tick, type Timestamp, zero } from "../replication/HybridLogicalClock.ts"

/** @deprecated Keep a `Timestamp` in your state, and advance it with `tick` and `observe`. */
export interface HybridLogicalClock {
  /** A timestamp greater than every timestamp that this clock has issued or observed. */
  now(): Timestamp
  /**
   * Observes another node's timestamp. Ignores an impossible timestamp and returns false, since no later timestamp may
   * exist. All nodes reject the same timestamps, whatever their own clocks show.
   */
  observe(other: Timestamp): boolean
}

/**
 * A clock that follows the wall clock of the current fiber.
 *
 * @deprecated Keep a `Timestamp` in your state, and advance it with `tick` and `observe`.
 */
export const make: Effect.Effect<HybridLogicalClock> = Effect.map(Clock.Clock, (wallClock): HybridLogicalClock => {
  // Not a `Ref`: the callbacks of `Replication` are synchronous. A fold uses the pure `tick` and `observe` instead.
  let last = zero
  return {
    now: () => (last = tick(last, wallClock.currentTimeMillisUnsafe())),
    observe: (other) => {
      last = observe(last, other)
      return isPossible(other)
    }
  }
})
