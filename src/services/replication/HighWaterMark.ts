/** A number that only grows, such as a count of confirmed items, and the effects that wait for a threshold. */
import { Deferred, Effect } from "effect"

/** Starts at 0. */
export const make = () => {
  const waiting = new Map<Deferred.Deferred<void>, number>()
  let reached = 0
  return {
    isReached: (count: number) => count <= reached,
    reach: (count: number) => {
      reached = count
      return Effect.forEach(
        [...waiting].filter(([, count]) => count <= reached),
        ([waiter]) => Deferred.succeed(waiter, undefined),
        { discard: true }
      )
    },
    /** Waits for `count`. `begin` runs once the wait is registered. */
    await: (count: number, begin: Effect.Effect<void>) => {
      const waiter = Deferred.makeUnsafe<void>()
      waiting.set(waiter, count)
      const removed = Effect.sync(() => waiting.delete(waiter))
      return Effect.andThen(begin, Effect.ensuring(Deferred.await(waiter), removed))
    }
  }
}
