/** A number that only grows, such as a count of confirmed items, and fibers that wait until it reaches a level. */
import { Effect, TxRef } from "effect"

export interface HighWaterMark {
  /** Raises the mark to `level`, unless it is already higher. */
  raise(level: number): Effect.Effect<void>
  /** Completes once the mark is at least `level`. */
  await(level: number): Effect.Effect<void>
}

/** A mark that starts at 0. */
export const make: Effect.Effect<HighWaterMark> = Effect.map(TxRef.make(0), (mark) => ({
  raise: (level) => TxRef.update(mark, (now) => Math.max(now, level)),
  await: (level) => Effect.tx(Effect.flatMap(TxRef.get(mark), (now) => (now < level ? Effect.txRetry : Effect.void)))
}))
