/**
 * Optimistic transactions: a node runs them on the state it has read, and its compare-and-set succeeds only if no other
 * node has changed that state. There is one attempt at a time, for all transactions that have arrived so far.
 */
import { Effect, Schedule } from "effect"
import type { RpcError } from "../../../protocol/RpcError.ts"
import * as GroupCommit from "../../../services/GroupCommit.ts"
import { mayAbort } from "../AbortRate.ts"

type Transaction<Operation> = ReadonlyArray<Operation>

/**
 * Returns the handler of transactions. `attempt` runs a named batch, and is repeated almost at once after some errors.
 * The other node tries again within milliseconds, so a node that backs off starves.
 */
export const optimistic = Effect.fnUntraced(function* <Operation extends readonly [f: string, ...unknown[]], Completed>(
  nextId: () => string,
  attempt: (
    batch: string,
    txns: ReadonlyArray<Transaction<Operation>>
  ) => Effect.Effect<ReadonlyArray<Completed>, RpcError>,
  repeatable: ReadonlyArray<RpcError["_tag"]>
) {
  const soon = Schedule.spaced("1 millis").pipe(
    Schedule.jittered,
    Schedule.upTo({ duration: "4 seconds" }),
    Schedule.setInputType<RpcError>(),
    Schedule.while(({ input }) => repeatable.includes(input._tag))
  )
  const transactions = yield* GroupCommit.make({
    run: (txns: ReadonlyArray<Transaction<Operation>>) =>
      Effect.suspend(() => Effect.retry(attempt(nextId(), txns), soon))
  })
  return Effect.fnUntraced(function* ({ txn }: { readonly txn: Transaction<Operation> }) {
    if (txn.some(([f]) => f !== "r")) {
      yield* mayAbort
    }
    return { txn: yield* transactions.submit(txn) }
  })
})
