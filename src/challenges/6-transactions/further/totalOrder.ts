/**
 * Transactions in one order for the whole cluster, through one key in `lin-kv`: the root. It contains the writes of the
 * latest batches of transactions, and the names of pages that contain all earlier ones.
 *
 * A node runs a batch of transactions on its copy of the registers, and adds their writes to the root by
 * compare-and-set. If another node was faster, that fails; the node then catches up and runs the batch again. So
 * transactions are strictly serializable: each takes effect at its compare-and-set, and read-only ones when the root is
 * read. The price is that all transactions of the cluster pass through one key. Each node therefore has at most one
 * attempt in flight, for all transactions that have arrived meanwhile.
 *
 * A compare-and-set may have been applied even if it timed out, or was refused because the network duplicated it. Each
 * batch in the root has a name, so a node can check. Repeating a compare-and-set from the same root is safe, because it
 * can succeed only once.
 *
 * Pages are checkpoints: keys of bounded size that never change. A restarted node reads the root and then all pages at
 * once, so it needs only two round trips.
 *
 * The design follows the Datomic chapter of Maelstrom's guide, with checkpoints instead of a chain of thunks.
 */
import { Effect, MutableHashMap, Option, Schema } from "effect"
import type { RpcError } from "../../../protocol/RpcError.ts"
import { type MicroOperation, Txn } from "../../../protocol/WorkloadCalls.ts"
import { LinKv, Reconnections } from "../../../services/Kv.ts"
import { makeIds } from "../../../services/Incarnation.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Policy from "../../../services/Policy.ts"
import { optimistic } from "./optimistic.ts"
import * as Registers from "../Registers.ts"

/** Strictly serializable. Unavailable to nodes that do not reach `lin-kv`. */
export const layer: NodeLayer = Txn.toLayer(
  Effect.gen(function* () {
    const kv = yield* LinKv
    const roots = kv.collection({ key: Schema.String, value: Root })
    const pages = kv.collection({ key: Schema.String, value: Page })
    const reconnections = yield* Reconnections
    const nextId = yield* makeIds

    let registers = Registers.make<number>((a, b) => a - b)
    /** The root that the registers correspond to. */
    let root = noRoot
    /** The connection on which the registers were read. On a later connection the store may have lost their root. */
    let readOn: number | undefined
    /** The last page that was read or written. */
    let held: { readonly name: string; readonly page: Page } | undefined

    const readPage = (name: string) =>
      Effect.suspend(() =>
        held?.name === name ? Effect.succeed(held.page) : Policy.retryForever(pages.read(name))
      ).pipe(Effect.tap((page) => Effect.sync(() => (held = { name, page }))))

    /**
     * Advances the registers to a newer root. Returns the names of all batches added since, and of some earlier
     * batches.
     */
    const catchUpTo = Effect.fnUntraced(function* (newest: Root) {
      const applied = countOf(root)
      const missing = newest.pages.filter(({ until }) => until > applied)
      const read = yield* Effect.forEach(missing, ({ name }) => readPage(name), { concurrency: "unbounded" })
      for (const [index, { writes }] of read.entries()) {
        registers.apply(writes, missing[index]!.until)
      }
      const first = foldedInto(newest)
      for (const [index, { writes }] of newest.batches.entries()) {
        registers.apply(writes, first + index + 1)
      }
      root = newest
      return [...read.flatMap(({ names }) => names), ...newest.batches.map(({ name }) => name)]
    })

    const catchUp = Effect.gen(function* () {
      const newest = Option.getOrElse(yield* roots.readOption(rootKey), () => noRoot)
      if (readOn !== reconnections()) {
        registers = Registers.make<number>((a, b) => a - b)
        root = noRoot
      }
      const connection = reconnections()
      const names = yield* catchUpTo(newest)
      readOn = connection
      return names
    })

    /** The root with one more batch. If it is full, half of its batches move to a page. */
    const extended = Effect.fnUntraced(function* (batch: Batch): Effect.fn.Return<Root, RpcError> {
      const batches = [...root.batches, batch]
      if (batches.length <= mostBatches) {
        return { ...root, batches }
      }
      const last = root.pages.at(-1)
      const lastPage = last === undefined ? undefined : yield* readPage(last.name)
      const grown = lastPage !== undefined && lastPage.names.length < fullPage && lastPage.writes.length < fullPage
      const folded = batches.splice(0, mostBatches / 2)
      const page = {
        names: [...(grown ? lastPage.names : []), ...folded.map(({ name }) => name)],
        writes: lastOfEach([...(grown ? lastPage.writes : []), ...folded.flatMap(({ writes }) => writes)])
      }
      const name = nextId()
      yield* pages.write(name, page)
      held = { name, page }
      const until = foldedInto(root) + folded.length
      return { pages: [...root.pages.slice(0, grown ? -1 : undefined), { name, until }], batches }
    })

    const attempt = Effect.fnUntraced(function* (name: string, txns: ReadonlyArray<ReadonlyArray<MicroOperation>>) {
      if (readOn !== reconnections()) {
        yield* catchUp
      }
      const { completed, writes } = registers.execute(txns)
      const before = root
      if (writes.length === 0) {
        yield* catchUp
        return before === root ? completed : registers.execute(txns).completed
      }
      const after = yield* extended({ name, writes })
      yield* (before === noRoot ? roots.createIfNotExists(rootKey, after) : roots.cas(rootKey, before, after)).pipe(
        Effect.andThen(catchUpTo(after)),
        Effect.catch((error) =>
          Effect.flatMap(catchUp, (names) => (names.includes(name) ? Effect.void : Effect.fail(error)))
        )
      )
      return completed
    })

    return { txn: yield* optimistic(nextId, attempt, ["PreconditionFailed", "KeyAlreadyExists", "Timeout"]) }
  })
)

/** The writes of a batch of transactions. */
const Batch = Schema.Struct({ name: Schema.String, writes: Registers.Writes })
type Batch = typeof Batch.Type

/** Several merged batches: their names, and the last value of each key. */
const Page = Schema.Struct({ names: Schema.Array(Schema.String), writes: Registers.Writes })
type Page = typeof Page.Type

/**
 * The latest batches, and the pages with all earlier ones. `until` counts the batches in a page and all pages before
 * it.
 */
const Root = Schema.Struct({
  pages: Schema.Array(Schema.Struct({ name: Schema.String, until: Schema.Int })),
  batches: Schema.Array(Batch)
})
type Root = typeof Root.Type

/** The root before the first batch. */
const noRoot: Root = { pages: [], batches: [] }

/** The number of batches in pages. */
const foldedInto = (root: Root) => root.pages.at(-1)?.until ?? 0

/** The number of all batches. */
const countOf = (root: Root) => foldedInto(root) + root.batches.length

/** The last write of each key. */
const lastOfEach = (writes: Registers.Writes): Registers.Writes => [...MutableHashMap.fromIterable(writes)]

const rootKey = "root"

/** The maximum number of batches in a root, and the number of batches or writes at which a page is full. */
const mostBatches = 16
const fullPage = 512
