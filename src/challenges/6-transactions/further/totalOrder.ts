/**
 * Transactions in one order for the whole cluster, through one key in `lin-kv`: the root of a log of their writes.
 *
 * Why it is correct: a node runs a batch of transactions on its copy of the registers, and adds their writes to the
 * root by compare-and-set. If another node was faster, that fails; the node then catches up and runs the batch again.
 * So transactions are strictly serializable: each takes effect at its compare-and-set, and read-only ones when the root
 * is read. Each batch in the log has a name, which shows whether a failed compare-and-set was applied.
 *
 * Cost: one round trip for a batch, and two more for each conflict. All transactions of the cluster pass through one
 * key, so transactions that arrive while a batch is in flight share the next one. A restarted node reads the root and
 * then all its pages at once, so it needs only two round trips.
 *
 * Not guaranteed: progress of a single node, since only one of several concurrent writers succeeds; and success without
 * `lin-kv`.
 *
 * The design follows the Datomic chapter of Maelstrom's guide, with checkpoints instead of a chain of thunks.
 */
import { Array, Cache, Effect, type Layer, Option, Ref, Result, Schema } from "effect"
import { canonicalText } from "../../../protocol/Json.ts"
import type { RpcError } from "../../../protocol/RpcError.ts"
import type { RpcServer } from "../../../protocol/Rpcs.ts"
import { type CompletedMicroOperation, type MicroOperation, Txn } from "../../../protocol/WorkloadCalls.ts"
import { idGenerator } from "../../../services/Incarnation.ts"
import { LinKv, Reconnections } from "../../../services/Kv.ts"
import type { Node } from "../../../services/Node.ts"
import * as Policy from "../../../services/Policy.ts"
import * as Registers from "../Registers.ts"
import * as Optimistic from "./Optimistic.ts"
import * as PagedLog from "./PagedLog.ts"

export const layer: Layer.Layer<never, never, RpcServer | Node | LinKv> = Txn.toLayer(
  Effect.gen(function* () {
    const kv = yield* LinKv
    const roots = kv.collection({ key: Schema.String, value: PagedLog.Root })
    const pages = kv.collection({ key: Schema.String, value: PagedLog.Page })
    const cache = yield* Cache.make({ capacity: 1, lookup: (name: string) => Policy.retryForever(pages.read(name)) })
    const currentConnection = Effect.sync(yield* Reconnections)
    const nextId = yield* idGenerator
    const state = yield* Ref.make(noCopy)

    /** Reads the root, and advances the copy to it. Also returns the names of all batches that the copy lacked. */
    const catchUp = Effect.gen(function* () {
      const connection = yield* currentConnection
      const root = Option.getOrElse(yield* roots.readOption(rootKey), () => PagedLog.empty)
      const known = yield* Ref.get(state)
      const older = known.connection === (yield* currentConnection) ? known : noCopy
      const { batches, pages: newPages } = PagedLog.since(root, older.root)
      const read = yield* Effect.forEach(newPages, ({ name }) => Cache.get(cache, name), { concurrency: "unbounded" })
      const registers = [...read, ...batches].map(({ writes }) => writes).reduce(Registers.write, older.registers)
      const copy: Copy = { root, registers, connection }
      yield* Ref.set(state, copy)
      return { copy, names: [...read.flatMap(({ names }) => names), ...batches.map(({ name }) => name)] }
    })

    /** Stores the oldest batches of a root in a page, and returns the root that refers to it. */
    const checkpoint = Effect.fnUntraced(function* (root: PagedLog.Root) {
      const last = root.pages.at(-1)
      const name = yield* nextId
      const [shorter, page] = PagedLog.checkpoint(root, last && (yield* Cache.get(cache, last.name)), name)
      yield* Policy.idempotent(pages.write(name, page))
      yield* Cache.set(cache, name, page)
      return shorter
    })

    const prepare = Effect.fnUntraced(function* (txns: ReadonlyArray<Transaction>) {
      const known = yield* Ref.get(state)
      // A compare-and-set fails if the copy is stale, so a batch that writes need not read the root first.
      const guess = known.connection === (yield* currentConnection) ? executeAll(known, txns) : undefined
      const { before, outcomes, registers, writes } = guess?.writes.length
        ? guess
        : executeAll((yield* catchUp).copy, txns)
      if (writes.length === 0) {
        return { outcomes }
      }
      const name = yield* nextId
      const longer = PagedLog.append(before.root, { name, writes })
      const root = PagedLog.isOverfull(longer) ? yield* checkpoint(longer) : longer
      const replaceRoot =
        before.root === PagedLog.empty ? roots.createIfNotExists(rootKey, root) : roots.cas(rootKey, before.root, root)
      const write: Optimistic.Write = {
        compareAndSet: Effect.andThen(replaceRoot, Ref.set(state, { ...before, root, registers })),
        check: Effect.map(catchUp, ({ copy, names }) => ({
          isApplied: names.includes(name),
          hasMoved: canonicalText(copy.root) !== canonicalText(before.root)
        }))
      }
      return { outcomes, write }
    })

    return { txn: yield* Optimistic.handler(prepare) }
  })
)

type Transaction = ReadonlyArray<MicroOperation>

/** A node's copy of the registers, and the root that it corresponds to. */
interface Copy {
  readonly root: PagedLog.Root
  readonly registers: Registers.Registers
  /** The connection on which the root was read. On a later connection, the store may have lost that root. */
  readonly connection: number | undefined
}

const noCopy: Copy = { root: PagedLog.empty, registers: Registers.empty, connection: undefined }

const rootKey = "root"

/** A batch that has run on the copy `before`. */
interface Executed {
  readonly before: Copy
  readonly outcomes: ReadonlyArray<Result.Result<ReadonlyArray<CompletedMicroOperation>, RpcError>>
  readonly writes: Registers.Writes
  readonly registers: Registers.Registers
}

/** Runs transactions in order. A transaction that is refused writes nothing. */
const executeAll = (before: Copy, txns: ReadonlyArray<Transaction>): Executed => {
  const [registers, results] = Array.mapAccum(txns, before.registers, (current, txn) => {
    const result = Registers.execute(current, txn)
    return [Result.isSuccess(result) ? Registers.write(current, result.success.writes) : current, result]
  })
  return {
    before,
    outcomes: results.map(Result.map(({ completed }) => completed)),
    writes: Registers.lastOfEach(Array.getSuccesses(results).flatMap(({ writes }) => writes)),
    registers
  }
}
