/**
 * Optimistic transactions: a node runs them on the state that it has read, and replaces the state's root by
 * compare-and-set, which succeeds only if no other node has changed that state. A node makes one attempt at a time, for
 * all transactions that have arrived so far and fit into a message.
 *
 * No error of a compare-and-set proves that it was not applied: its reply may be lost, or a duplicate of the request
 * may have succeeded. So after any error the node reads the root, and finds one of three cases.
 *
 * - The root includes the batch. The transactions have succeeded.
 * - The root has moved on without the batch. No root ever returns, so no duplicate of the request can succeed, and the
 *   transactions may run again.
 * - The root is unchanged or cannot be read. The write is in doubt: after a refusal, only the same compare-and-set is
 *   repeated. After a timeout, or if the doubt remains, the transactions fail with an indefinite error.
 */
import { Duration, Effect, type Result, Schedule, type Scope } from "effect"
import { GroupCommit, Policy, RpcError } from "../../index.ts"
import { after, upToWaitTimeout } from "../../internal.ts"
import * as AbortRate from "./AbortRate.ts"
import { inHalves } from "./inHalves.ts"

/** A transaction that waits for its batch, and whether it is to commit or abort. */
export interface Submitted<Txn> {
  readonly txn: Txn
  readonly ending: AbortRate.Ending
}

/** A batch of transactions that has run, but is not committed yet. */
export interface Prepared<Completed> {
  readonly outcomes: ReadonlyArray<Result.Result<Completed, RpcError>>
  /** The write that commits the batch. A read-only batch has none, so it must have read the latest state. */
  readonly write?: Write
}

export interface Write {
  /** Replaces the root that the batch has read by a root that includes the batch. It may be resent. */
  readonly compareAndSet: Effect.Effect<void, RpcError>
  /** Reads the root again, and says whether it includes the batch, and whether it has changed since the batch ran. */
  readonly check: Effect.Effect<{ readonly isApplied: boolean; readonly hasMoved: boolean }, RpcError>
}

type Transaction = ReadonlyArray<readonly [f: string, ...unknown[]]>

/** Makes the handler of transactions. `prepare` runs a batch, and changes nothing that another node can see. */
export const handler = Effect.fnUntraced(function* <Txn extends Transaction, Completed>(
  prepare: (txns: ReadonlyArray<Submitted<Txn>>) => Effect.Effect<Prepared<Completed>, RpcError>
): Effect.fn.Return<
  (request: { readonly txn: Txn }) => Effect.Effect<{ readonly txn: Completed }, RpcError>,
  never,
  Scope.Scope
> {
  const attempt = Effect.fnUntraced(function* (txns: ReadonlyArray<Submitted<Txn>>) {
    const { outcomes, write } = yield* prepare(txns)
    const isCommitted = write === undefined || (yield* commit(write))
    return isCommitted ? outcomes : yield* new RpcError.TxnConflict({ text: "another node has committed first" })
  })
  // This deadline keeps a batch from blocking all later batches if the store has lost a value that it needs. It is far
  // longer than the clients' timeout, because a batch may have to catch up over a slow link.
  const inTime = Policy.within(Duration.times(yield* Policy.WaitTimeout, 7.5), "the store has not answered")
  const batches = yield* GroupCommit.bounded({
    bySize: true,
    run: (batch: ReadonlyArray<Submitted<Txn>>) =>
      inHalves(batch, (txns) => inTime(Effect.retry(attempt(txns), rerunBatch)))
  })
  const draw = yield* AbortRate.makeDraw
  return Effect.fnUntraced(function* ({ txn }) {
    const ending = yield* draw(txn)
    return { txn: yield* Effect.flatMap(batches.submit({ txn, ending }), Effect.fromResult) }
  })
})

/** Runs a write. Returns true if it was applied, and false if it never will be. If that is unknown, it times out. */
const commit = Effect.fnUntraced(function* ({
  check,
  compareAndSet
}: Write): Effect.fn.Return<boolean, RpcError.Timeout> {
  const resolve = Effect.fnUntraced(function* (error: RpcError) {
    const { hasMoved, isApplied } = yield* check
    return isApplied || hasMoved ? isApplied : yield* error
  })
  const once = compareAndSet.pipe(Effect.as(true), Effect.catch(resolve))
  return yield* Effect.mapError(
    Effect.retry(once, Policy.retryAfterConflict),
    ({ text }) => new RpcError.Timeout({ text: `the transaction may have been committed: ${text}` })
  )
})

/** Retries a batch after a conflict. It does not back off: the rival retries within milliseconds, and would win. */
const rerunBatch = Schedule.spaced("1 millis").pipe(Schedule.jittered, upToWaitTimeout, after("TxnConflict"))
