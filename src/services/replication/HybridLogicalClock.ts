/**
 * A hybrid logical clock: its timestamps are close to the wall clock and always respect causality. A timestamp is
 * greater than every timestamp that its node had observed before, even if the clocks of the nodes differ.
 *
 * After Kulkarni et al., "Logical Physical Clocks" (2014). Databases that promise more than causality also limit how
 * far ahead an observed timestamp may be, and stop nodes whose clocks are further off. Here the clock follows any
 * timestamp: a limit would order an effect before its cause, or lose writes that a node with a wrong clock
 * acknowledged. After such a timestamp the clock only counts, until the wall clock has caught up.
 */
import { Clock, Effect, Schema } from "effect"

/** Milliseconds of the wall clock (the physical part), and a count within the millisecond (the logical part). */
export const Timestamp = Schema.Tuple([Schema.Int, Schema.Int])
export type Timestamp = typeof Timestamp.Type

export interface HybridLogicalClock {
  /** A timestamp greater than every timestamp that this clock has issued or observed. */
  now(): Timestamp
  /**
   * Observes another node's timestamp. Ignores an impossible timestamp and returns false, since no later timestamp may
   * exist. All nodes reject the same timestamps, whatever their own clocks show.
   */
  observe(other: Timestamp): boolean
}

/** A clock that follows the wall clock of the current fiber. */
export const make: Effect.Effect<HybridLogicalClock> = Effect.map(Clock.Clock, (wallClock): HybridLogicalClock => {
  let last: Timestamp = [0, 0]
  return {
    now: () => {
      const millis = Math.trunc(wallClock.currentTimeMillisUnsafe())
      last = millis > last[0] ? [millis, 0] : [last[0], last[1] + 1]
      return last
    },
    observe: (other) => {
      if (other[0] > latestMillis || other[1] > maxCount) {
        return false
      }
      if (compare(other, last) > 0) {
        last = other
      }
      return true
    }
  }
})

/** The latest time that a `Date` can have. */
const latestMillis = 8.64e15

/** Leaves half of the range for later timestamps. */
const maxCount = Number.MAX_SAFE_INTEGER / 2

/** Negative if `a` is before `b`, positive if it is after `b`. */
export const compare = (a: Timestamp, b: Timestamp): number => a[0] - b[0] || a[1] - b[1]
