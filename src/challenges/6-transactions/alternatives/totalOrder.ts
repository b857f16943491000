/**
 * Transactions in one order for the whole cluster, through one key in `lin-kv`: the root of a log of their writes.
 *
 * Why it is correct: a node runs a batch of transactions on its replica of the registers, and adds their writes to the
 * root by compare-and-set. If another node was faster, that fails; the node then catches up and runs the batch again.
 * So transactions are strictly serializable: each takes effect at its compare-and-set, and read-only ones when the root
 * is read. Each batch in the log has a name, which shows whether a failed compare-and-set was applied.
 *
 * Cost: one round trip for a batch, and two more for each conflict. All transactions of the cluster pass through one
 * key, so transactions that arrive while a batch is in flight share the next one. A restarted node reads the root and
 * then its pages, `readAhead` at a time.
 *
 * Not guaranteed: progress of a single node, since only one of several concurrent writers succeeds; and success without
 * `lin-kv`.
 *
 * The design follows the Datomic chapter of Maelstrom's guide, with checkpoints instead of a chain of thunks.
 */
import { Array, Effect, Layer, Option, Result } from "effect"
import type { LinKv, Node, RpcError, RpcServer } from "../../../index.ts"
import { type CompletedMicroOperation, type MicroOperation, Txn } from "../../../protocol.ts"
import * as AbortRate from "../../shared/AbortRate.ts"
import * as Registers from "../Registers.ts"
import * as Optimistic from "../../shared/Optimistic.ts"
import { type Replica, StoredRegisters } from "./StoredRegisters.ts"

const handlers: Layer.Layer<never, never, RpcServer | StoredRegisters> = Txn.toLayer(
  Effect.gen(function* () {
    const stored = yield* StoredRegisters

    /**
     * A batch that writes runs on the node's replica, because its compare-and-set fails if that replica is stale. A
     * batch that only reads has no such check, so the node catches up first.
     */
    const execute = Effect.fnUntraced(function* (txns: ReadonlyArray<Transaction>) {
      const local = Option.map(yield* stored.replica, (replica) => executeAll(replica, txns))
      return Option.isSome(local) && hasWrites(local.value) ? local.value : executeAll(yield* stored.catchUp, txns)
    })

    const prepare = Effect.fnUntraced(function* (txns: ReadonlyArray<Transaction>) {
      const batch = yield* execute(txns)
      const { after, before, outcomes, writes } = batch
      return hasWrites(batch) ? { outcomes, write: yield* stored.prepareWrite(before, writes, after) } : { outcomes }
    })

    return { txn: yield* Optimistic.handler(prepare) }
  })
)

export const layer: Layer.Layer<never, never, RpcServer | Node | LinKv> = Layer.provide(handlers, StoredRegisters.layer)

type Transaction = Optimistic.Submitted<ReadonlyArray<MicroOperation>>

/** The result of running a batch of transactions on the replica `before`. */
interface Executed {
  readonly before: Replica
  readonly outcomes: ReadonlyArray<Result.Result<ReadonlyArray<CompletedMicroOperation>, RpcError>>
  readonly writes: Registers.Writes
  readonly after: Registers.Registers
}

const hasWrites = ({ writes }: Executed): boolean => writes.length > 0

/** Runs transactions in order. A transaction that is refused or aborts writes nothing. */
const executeAll = (before: Replica, txns: ReadonlyArray<Transaction>): Executed => {
  const [after, results] = Array.mapAccum(txns, before.registers, (current, { ending, txn }) => {
    const result = AbortRate.finish(Registers.execute(current, txn), ending)
    return [Result.isSuccess(result) ? Registers.write(current, result.success.writes) : current, result]
  })
  return {
    before,
    outcomes: results.map(Result.map(({ completed }) => completed)),
    writes: Registers.lastOfEach(Array.getSuccesses(results).flatMap(({ writes }) => writes)),
    after
  }
}
