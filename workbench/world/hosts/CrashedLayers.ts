/**
 * Ends the layers of simulated nodes that have crashed. A real crash runs no finalizers, but those of a layer may free
 * real resources of its test. So they run in the background, after the host has cut them off from network and disk.
 */
import { Effect, type Fiber } from "effect"
import type { VirtualTime } from "../time/VirtualTime.ts"

/** The fiber of one start of a node. */
export type Start = Fiber.Fiber<unknown, unknown>

export interface CrashedLayers {
  /**
   * Interrupts the starts of a node. The returned effect waits for their finalizers, but lets no simulated time pass.
   * A start that has not ended by then gets its `heldTimers`, which became due in a pause.
   */
  crashUnsafe(starts: ReadonlyArray<Start>, heldTimers: ReadonlyArray<() => void>): Effect.Effect<void>

  /** Whether the timers of a crashed start still fire, which they do for `finalizerNanos`. */
  hasTimeLeft(start: Start): boolean

  /** Waits until each crashed start has ended, or has no time left. */
  readonly awaitAll: Effect.Effect<void>
}

export const make = (time: VirtualTime): CrashedLayers => {
  const unfinished = new Set<Start>()
  const deadlines = new WeakMap<Start, number>()
  const nanosLeft = (start: Start): number => (deadlines.get(start) ?? 0) - time.nowNanos()
  return {
    crashUnsafe: (starts, heldTimers) => {
      for (const start of starts) {
        deadlines.set(start, time.nowNanos() + finalizerNanos)
        unfinished.add(start)
        start.addObserver(() => unfinished.delete(start))
        start.interruptUnsafe()
      }
      return awaitUntil(starts, (giveUp) =>
        time.whenIdle(() => {
          heldTimers.forEach((fire) => fire())
          giveUp()
        })
      )
    },
    hasTimeLeft: (start) => nanosLeft(start) > 0,
    awaitAll: Effect.suspend(() => {
      const starts = [...unfinished]
      // A test waits for its real work only before time passes, so the deadline is never the present instant.
      return awaitUntil(starts, (giveUp) => time.afterRealWork(Math.max(1, ...starts.map(nanosLeft)), giveUp))
    })
  }
}

/** Ten minutes. Every call of a crashed node times out, so a finalizer that retries until it succeeds needs a bound. */
const finalizerNanos = 600e9

/**
 * Waits until the starts have ended, or until a deadline. `setDeadline` returns a function that cancels the deadline.
 * A race would fork fibers, and so would change the random order of fibers that a seed gives.
 */
const awaitUntil = (
  starts: ReadonlyArray<Start>,
  setDeadline: (giveUp: () => void) => () => void
): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const cancel = setDeadline(() => resume(Effect.void))
    const resumeIfEnded = (): void => {
      if (starts.every((start) => start.pollUnsafe() !== undefined)) {
        cancel()
        resume(Effect.void)
      }
    }
    starts.forEach((start) => start.addObserver(resumeIfEnded))
    resumeIfEnded()
  })
