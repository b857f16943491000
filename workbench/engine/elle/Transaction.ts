/** Transactions over registers or lists, as a history shows them, and the order of those that were not concurrent. */
import { PairIndex } from "../collections/IntList.ts"
import { calls, type History, type Operation } from "../history/History.ts"
import { ValueIndex } from "../json/JsonValue.ts"

/**
 * The transactions of a history, in the order of their completions.
 *
 * - `over`: whether they access registers or lists.
 * - `keys`, `values`, `versions`: what the numbers in micro-operations refer to.
 * - `initial`: the value of a register that was never written (null), or of an empty list.
 */
export interface TransactionHistory {
  readonly over: Objects
  readonly transactions: ReadonlyArray<Transaction>
  readonly keys: ValueIndex
  readonly values: ValueIndex
  readonly versions: PairIndex
  readonly initial: number
}

/** Reads the transactions of a history. Micro-operations that do not have the form `[f, key, value]` are skipped. */
export const transactionHistory = (history: History, over: Objects = "registers"): TransactionHistory => {
  const [keys, values, versions] = [new ValueIndex(), new ValueIndex(), new PairIndex()]
  const initial = values.add(null)
  // Histories have millions of reads and writes, so equal ones share an object.
  const shared: Record<MicroOperation["kind"], Array<MicroOperation>> = { r: [], w: [] }
  const parse = ([f, name, content]: ReadonlyArray<unknown>): MicroOperation => {
    const [kind, key] = [f === "r" ? "r" : "w", keys.add(name)] as const
    const empty = versions.add(key, initial)
    if (over === "lists" && kind === "r") {
      const elements = (Array.isArray(content) ? content : []).map((item) => versions.add(key, values.add(item)))
      const version = elements.at(-1) ?? empty
      return { kind, key, value: versions.second(version), version, elements }
    }
    const value = values.add(content ?? null)
    const version = versions.add(key, value)
    return (shared[kind][version] ??= { kind, key, value, version })
  }
  const write = over === "lists" ? "append" : "w"
  const parseAll = ({ value }: Operation): ReadonlyArray<MicroOperation> =>
    (Array.isArray(value) ? value : [])
      .filter((each) => Array.isArray(each) && (each[0] === "r" || each[0] === write))
      .map(parse)

  const transactions = calls(history)
    .toSorted((left, right) => endOf(left) - endOf(right))
    .map(({ invocation, completion }, index): Transaction => {
      const status = completion === undefined || completion.type === "invoke" ? "info" : completion.type
      const [requested, microOperations] = [parseAll(invocation), parseAll(completion ?? invocation)]
      const externalReads = status === "ok" ? microOperations.filter(isExternalRead) : []
      const externalWrites = microOperations.filter(isExternalWrite)
      const isExternal = requested.every(isExternalAccess) && microOperations.every(isExternalAccess)
      return {
        index,
        status,
        invocation,
        completion,
        requested,
        microOperations,
        externalReads,
        externalWrites,
        isExternal
      }
    })
  return { over, transactions, keys, values, versions, initial }
}

type Access = (operation: MicroOperation, place: number, all: ReadonlyArray<MicroOperation>) => boolean

const isExternalRead: Access = ({ key, kind }, place, all) =>
  kind === "r" && all.findIndex((other) => other.key === key) === place

const isExternalWrite: Access = ({ key, kind }, place, all) =>
  kind === "w" && all.findLastIndex((other) => other.key === key && other.kind === "w") === place

const isExternalAccess: Access = (operation, place, all) =>
  isExternalRead(operation, place, all) || isExternalWrite(operation, place, all)

/**
 * One transaction.
 *
 * - `index`: its index in `TransactionHistory.transactions`.
 * - `status`: committed (`ok`), aborted (`fail`), or unknown (`info`).
 * - `completion`: the entry that ended it. A transaction that never ended has none, and its status is `info`.
 * - `isExternal`: whether all its reads and writes are external, as requested and as done. It then accessed each key
 *   once, or read it once and wrote it once.
 */
export interface Transaction {
  readonly index: number
  readonly status: "ok" | "fail" | "info"
  readonly invocation: Operation
  readonly completion: Operation | undefined
  /** The micro-operations as the client requested them. */
  readonly requested: ReadonlyArray<MicroOperation>
  /** The micro-operations as in the completion. Reads have values only if the status is `ok`. */
  readonly microOperations: ReadonlyArray<MicroOperation>
  /** The first access to each key, if it is a read and the transaction committed. */
  readonly externalReads: ReadonlyArray<MicroOperation>
  /** The last write to each key: the only one that other transactions see if they are isolated. */
  readonly externalWrites: ReadonlyArray<MicroOperation>
  readonly isExternal: boolean
}

/**
 * A read or write of a register or a list. An append is a write, and the last element is the value of a list.
 *
 * Keys, values and versions are numbers, see {@link TransactionHistory}. A version is a key together with a value.
 */
export interface MicroOperation {
  readonly kind: "r" | "w"
  readonly key: number
  readonly value: number
  readonly version: number
  /** The versions of a list that was read, one for each element. */
  readonly elements?: ReadonlyArray<number>
}

/** What transactions read and write. */
export type Objects = "registers" | "lists"

/** The entry that tells the most about a transaction: its completion, or its invocation if it never ended. */
export const entryOf = (transaction: Transaction): Operation => transaction.completion ?? transaction.invocation

const endOf = ({ completion }: { readonly completion: Operation | undefined }): number => completion?.index ?? Infinity

/** The reads and writes of a transaction that are taken into account. */
export interface Accesses {
  readonly reads: (transaction: Transaction) => ReadonlyArray<MicroOperation>
  readonly writes: (transaction: Transaction) => ReadonlyArray<MicroOperation>
}

/** The accesses that other transactions can observe if they are isolated. Elle considers no others. */
export const externalAccesses: Accesses = {
  reads: ({ externalReads }) => externalReads,
  writes: ({ externalWrites }) => externalWrites
}

/** All writes, including intermediate ones, and all reads of values that other transactions wrote. */
export const allAccesses: Accesses = {
  reads: (transaction) => {
    if (transaction.status !== "ok" || transaction.isExternal) {
      return transaction.externalReads
    }
    const own = new Set<number>()
    return transaction.microOperations.filter(({ kind, version }) => {
      if (kind === "w") {
        own.add(version)
      }
      return kind === "r" && !own.has(version)
    })
  },
  writes: ({ microOperations }) => microOperations.filter(({ kind }) => kind === "w")
}

/** Anything that spans a part of the history, as a transaction does. A `completion` may precede the `invocation`. */
export type Spanning = Pick<Transaction, "status" | "invocation" | "completion">

/**
 * Yields pairs of which the first precedes the second; further pairs follow by transitivity. The transactions must be
 * in the order of their completions.
 */
export type Order = <A extends Spanning>(transactions: ReadonlyArray<A>) => Iterable<readonly [A, A]>

/** The order of each client: pairs of successive committed transactions of the same process. */
const processOrder: Order = function* <A extends Spanning>(transactions: ReadonlyArray<A>) {
  const latest = new Map<Spanning["invocation"]["process"], A>()
  for (const transaction of transactions) {
    if (transaction.status !== "ok") {
      continue
    }
    const { process } = transaction.invocation
    const previous = latest.get(process)
    if (previous !== undefined) {
      yield [previous, transaction] as const
    }
    latest.set(process, transaction)
  }
}

/**
 * The order in real time: pairs of transactions of which the first had committed before the second began.
 *
 * This yields only the transitive reduction, as Elle does. One pass over the history keeps the committed transactions
 * that no other committed transaction has followed yet, and links only these to the next one that begins. There are
 * never more of them than clients, so time and space are linear in the number of transactions.
 */
export const realtimeOrder: Order = function* <A extends Spanning>(transactions: ReadonlyArray<A>) {
  const latest = new Set<A>()
  const predecessors = new Map<A, ReadonlyArray<A>>()
  let ended = 0
  for (const next of transactions.toSorted((left, right) => left.invocation.index - right.invocation.index)) {
    for (; ended < transactions.length && endOf(transactions[ended]!) < next.invocation.index; ended++) {
      const transaction = transactions[ended]!
      if (transaction.status === "ok") {
        for (const predecessor of predecessors.get(transaction) ?? []) {
          latest.delete(predecessor)
        }
        latest.add(transaction)
      }
      predecessors.delete(transaction)
    }
    const before = [...latest].filter((predecessor) => predecessor !== next)
    predecessors.set(next, before)
    for (const predecessor of before) {
      if (latest.has(next)) {
        latest.delete(predecessor)
      }
      yield [predecessor, next] as const
    }
  }
}

/** The orders that consistency models can require in addition to data dependencies. */
export const precedence = { process: processOrder, realtime: realtimeOrder }
