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

  /** Fires a timer of a crashed start, or postpones it if the start has used up `finalizerNanos`. */
  fireUnsafe(start: Start, timer: () => void): void

  /**
   * Waits until each crashed start has ended or has no time left, and for the test's real work. Simulated time can run
   * out during a moment of real work, so the unfinished starts then get their time once more.
   */
  readonly awaitAll: Effect.Effect<void>
}

export const make = (time: VirtualTime): CrashedLayers => {
  const unfinished = new Set<Start>()
  const deadlines = new WeakMap<Start, number>()
  const postponed: Array<() => void> = []
  const giveTime = (start: Start): void => void deadlines.set(start, time.nowNanos() + finalizerNanos)
  const nanosLeft = (start: Start): number => (deadlines.get(start) ?? 0) - time.nowNanos()

  const awaitUnfinished = Effect.suspend(() => {
    const starts = [...unfinished]
    // A test waits for its real work only before time passes, so the deadline is never the present instant.
    return awaitUntil(starts, (giveUp) => time.afterRealWork(Math.max(1, ...starts.map(nanosLeft)), giveUp))
  })

  const awaitTwice = Effect.gen(function* () {
    yield* awaitUnfinished
    unfinished.forEach(giveTime)
    postponed.splice(0).forEach((timer) => timer())
    yield* awaitUnfinished
  })

  return {
    crashUnsafe: (starts, heldTimers) => {
      for (const start of starts) {
        giveTime(start)
        unfinished.add(start)
        start.addObserver(() => unfinished.delete(start))
        start.interruptUnsafe()
      }
      return awaitUntil(starts, (giveUp) =>
        time.whenIdle(() => {
          heldTimers.forEach((timer) => timer())
          giveUp()
        })
      )
    },
    fireUnsafe: (start, timer) => {
      if (nanosLeft(start) > 0) {
        timer()
      } else if (unfinished.has(start)) {
        postponed.push(timer)
      }
    },
    awaitAll: Effect.suspend(() => (unfinished.size === 0 ? Effect.void : awaitTwice))
  }
}

/** Five minutes. Every call of a crashed node times out, so a finalizer that retries for ever needs a bound. */
const finalizerNanos = 300e9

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
