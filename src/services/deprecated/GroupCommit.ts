/** The group commit without a fiber of its own, which released programs use. The namespace `GroupCommit` exports it. */
import { Effect, Queue, Semaphore } from "effect"
import { commit, type GroupCommit, type Submission, submitTo } from "../shared/GroupCommit.ts"

/**
 * A group commit whose batches start on demand.
 *
 * @deprecated Use `GroupCommit.bounded`, whose batches start by themselves.
 */
export interface OnDemand<A, B, E = never> extends GroupCommit<A, B, E> {
  /** Whether items wait for the next batch. */
  isWaiting(): boolean

  /**
   * Commits the waiting items as one batch, after the current batch if there is one. Fails if the batch fails. The
   * batch may be empty.
   */
  readonly commit: Effect.Effect<void, E>
}

/**
 * Like `make`, but a batch starts when `commit` runs: on a timer, or together with other work.
 *
 * @deprecated Use `GroupCommit.bounded`, whose batches start by themselves.
 */
export const makeOnDemand = Effect.fnUntraced(function* <A, B, E, R>(
  run: (batch: ReadonlyArray<A>) => Effect.Effect<ReadonlyArray<B>, E, R>
): Effect.fn.Return<OnDemand<A, B, E>, never, R> {
  const context = yield* Effect.context<R>()
  const waiting = yield* Queue.unbounded<Submission<A, B, E>>()
  const oneAtATime = yield* Semaphore.make(1)
  return {
    ...submitTo(waiting),
    isWaiting: () => Queue.sizeUnsafe(waiting) > 0,
    commit: oneAtATime.withPermit(
      Effect.flatMap(Queue.clear(waiting), (batch) => Effect.provide(commit(batch, run), context))
    )
  }
})
