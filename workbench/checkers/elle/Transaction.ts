/** Transactions over registers or lists as a history records them, and their order per client and in real time. */
import { PairIndex } from "../../data/IntList.ts"
import { type Call, type History, invocations, type Operation, pairs } from "../../record/History.ts"
import { same, ValueIndex } from "../../data/JsonValue.ts"

/**
 * The transactions of a history, in the order of their completions.
 *
 * - `reads`: all reads of the `committed` transactions.
 * - `keys`, `values`, `versions`: the tables that the numbers in micro-operations refer to.
 * - `initial`: the value of a register that was never written (null), or of an empty list.
 */
export interface TransactionHistory {
  readonly over: Objects
  readonly transactions: ReadonlyArray<Transaction>
  readonly committed: ReadonlyArray<Transaction>
  readonly reads: ReadonlyArray<MicroOperation>
  readonly keys: ValueIndex
  readonly values: ValueIndex
  readonly versions: PairIndex
  readonly initial: number
}

export type Objects = "registers" | "lists"

/** Reads the transactions of a history. Micro-operations that do not have the form `[f, key, value]` are skipped. */
export const transactionHistory = (history: History, over: Objects = "registers"): TransactionHistory => {
  const [keys, values, versions] = [new ValueIndex(), new ValueIndex(), new PairIndex()]
  const initial = values.add(null)
  const isMicroOperation = (part: unknown): part is ReadonlyArray<unknown> =>
    Array.isArray(part) && (part[0] === "r" || part[0] === (over === "lists" ? "append" : "w"))

  /** The latest micro-operation on each key in the list that is being parsed. */
  const latest: Array<MicroOperation | undefined> = []
  /** The initial version of each key. */
  const initials: Array<number> = []
  /** The last list that was read of each key. Most reads repeat or extend it. */
  const lastRead: Array<ReadonlyArray<number> | undefined> = []

  const elementsOf = (key: number, items: unknown): ReadonlyArray<number> => {
    if (!Array.isArray(items) || items.length === 0) {
      return noElements
    }
    const last = lastRead[key] ?? noElements
    const isKnown = (item: unknown, at: number): boolean =>
      at < last.length && values.values[versions.second(last[at]!)] === item
    return items.length === last.length && items.every(isKnown)
      ? last
      : (lastRead[key] = items.map((item, at) => (isKnown(item, at) ? last[at]! : versions.add(key, values.add(item)))))
  }

  const parse = (list: unknown, transaction: Transaction): ReadonlyArray<MicroOperation> => {
    const operations = (Array.isArray(list) ? list : []).filter(isMicroOperation).map((part): MicroOperation => {
      const kind = part[0] === "r" ? "r" : "w"
      const key = keys.add(part[1])
      const empty = (initials[key] ??= versions.add(key, initial))
      const elements = over === "lists" && kind === "r" ? elementsOf(key, part[2]) : undefined
      const version =
        elements === undefined ? versions.add(key, values.add(part[2] ?? null)) : (elements.at(-1) ?? empty)
      const previous = latest[key]
      const value = versions.second(version)
      // Most micro-operations have no elements and no predecessor, and are smaller without these fields.
      return (latest[key] =
        previous !== undefined
          ? { transaction, kind, key, value, version, isExternal: kind === "w", elements, previous }
          : elements !== undefined
            ? { transaction, kind, key, value, version, isExternal: true, elements }
            : { transaction, kind, key, value, version, isExternal: true })
    })
    for (const operation of operations) {
      latest[operation.key] = undefined
      const overwritten = isWrite(operation) ? ownWriteBefore(operation) : undefined
      if (overwritten !== undefined) {
        overwritten.isExternal = false
      }
    }
    return operations
  }

  const counterparts = pairs(history)
  const lastIndex = (invocation: Operation): number => counterparts.get(invocation)?.index ?? Infinity
  const transactions = invocations(history)
    .toSorted((left, right) => lastIndex(left) - lastIndex(right))
    .map((invocation, index) => new Transaction(index, { invocation, completion: counterparts.get(invocation) }, parse))
  const committed = transactions.filter(({ status }) => status === "ok")
  const reads: Array<MicroOperation> = []
  committed.forEach(({ microOperations }) => microOperations.forEach((each) => isWrite(each) || reads.push(each)))
  return { over, transactions, committed, reads, keys, values, versions, initial }
}

const noElements: ReadonlyArray<number> = []

/**
 * One transaction.
 *
 * - `index`: its index in `TransactionHistory.transactions`.
 * - `status`: committed (`ok`), aborted (`fail`), or unknown (`info`).
 * - `completion`: the entry that ended it. A transaction that never ended has no completion, and its status is `info`.
 * - `requested`: the micro-operations of the invocation. The values of its reads have no meaning.
 * - `microOperations`: the micro-operations of the completion. Reads have values only if the status is `ok`.
 */
export class Transaction {
  readonly index: number
  readonly status: "ok" | "fail" | "info"
  readonly invocation: Operation
  readonly completion: Operation | undefined
  readonly requested: ReadonlyArray<MicroOperation>
  readonly microOperations: ReadonlyArray<MicroOperation>

  constructor(index: number, call: Call, parse: (list: unknown, owner: Transaction) => ReadonlyArray<MicroOperation>) {
    const { invocation, completion } = call
    this.index = index
    this.status = completion === undefined || completion.type === "invoke" ? "info" : completion.type
    this.invocation = invocation
    this.completion = completion
    const reply = (completion ?? invocation).value
    // Histories have millions of micro-operations, so a request is only parsed if it differs from its reply.
    const requested = repeats(reply, invocation.value) ? undefined : parse(invocation.value, this)
    this.microOperations = parse(reply, this)
    this.requested = requested ?? this.microOperations
  }

  /** The first access to each key, if it is a read and the transaction committed. */
  get externalReads(): ReadonlyArray<MicroOperation> {
    return this.microOperations.filter(({ isExternal, kind }) => isExternal && kind === "r" && this.status === "ok")
  }

  /** The last write to each key. Isolated transactions see no other writes. */
  get externalWrites(): ReadonlyArray<MicroOperation> {
    return this.microOperations.filter(({ isExternal, kind }) => isExternal && kind === "w")
  }
}

/** Whether a reply has the micro-operations of its request, apart from the values that were read. */
const repeats = (reply: unknown, request: unknown): boolean =>
  Array.isArray(reply) &&
  Array.isArray(request) &&
  reply.length === request.length &&
  request.every((asked, at) => {
    const done: unknown = reply[at]
    return (
      asked === done ||
      (Array.isArray(asked) &&
        Array.isArray(done) &&
        asked[0] === done[0] &&
        same(asked[1], done[1]) &&
        (asked[0] === "r" || same(asked[2], done[2])))
    )
  })

/**
 * A read or write of a register or a list. An append is a write, and the last element is the value of a list.
 *
 * Keys, values and versions are numbers, see {@link TransactionHistory}. A version is a key together with a value.
 */
export interface MicroOperation {
  readonly transaction: Transaction
  readonly kind: "r" | "w"
  readonly key: number
  readonly value: number
  readonly version: number
  /** The versions in a list that was read, one for each element. */
  readonly elements?: ReadonlyArray<number> | undefined
  /** The transaction's previous micro-operation on the same key. */
  readonly previous?: MicroOperation | undefined
  /** Whether this is a read without a previous micro-operation, or the transaction's last write to the key. */
  isExternal: boolean
}

/** The earlier micro-operations of the same transaction on the same key, latest first. */
export const earlier = ({ previous }: MicroOperation): ReadonlyArray<MicroOperation> => {
  const operations: Array<MicroOperation> = []
  for (let operation = previous; operation !== undefined; operation = operation.previous) {
    operations.push(operation)
  }
  return operations
}

/** The latest earlier write of the same transaction to the same key. */
export const ownWriteBefore = ({ previous }: MicroOperation): MicroOperation | undefined =>
  previous === undefined || isWrite(previous) ? previous : earlier(previous).find(isWrite)

export const isWrite = ({ kind }: MicroOperation): boolean => kind === "w"

/** The last history entry of a transaction: its completion, or its invocation if it never ended. */
export const entryOf = (transaction: Transaction): Operation => transaction.completion ?? transaction.invocation

export const endOf = ({ completion }: Pick<Spanning, "completion">): number => completion?.index ?? Infinity

/** The reads and writes of a transaction that are taken into account. */
export interface Accesses {
  readonly reads: (transaction: Transaction) => ReadonlyArray<MicroOperation>
  readonly writes: (transaction: Transaction) => ReadonlyArray<MicroOperation>
}

/** The accesses that isolated transactions can observe. Elle considers no other accesses. */
export const externalAccesses: Accesses = {
  reads: ({ externalReads }) => externalReads,
  writes: ({ externalWrites }) => externalWrites
}

/** All writes, including intermediate writes, and all reads of values that other transactions wrote. */
export const allAccesses: Accesses = {
  reads: ({ microOperations, status }) =>
    microOperations.filter((read) => status === "ok" && read.kind === "r" && !isOwnVersion(read)),
  writes: ({ microOperations }) => microOperations.filter(isWrite)
}

/** Whether a read returned a version that its own transaction had written before. */
export const isOwnVersion = (read: MicroOperation): boolean =>
  earlier(read).some(({ kind, version }) => kind === "w" && version === read.version)

/** An interval of the history, such as a transaction. Its `completion` may precede its `invocation`. */
export type Spanning = Pick<Transaction, "status" | "invocation" | "completion">

/**
 * Yields pairs of transactions in which the first precedes the second. Further pairs follow by transitivity. The
 * transactions must be sorted by completion.
 */
export type Order = <A extends Spanning>(transactions: ReadonlyArray<A>) => Iterable<readonly [A, A]>

/** The order of each client: pairs of successive committed transactions of the same process. */
const processOrder: Order = function* <A extends Spanning>(transactions: ReadonlyArray<A>) {
  const latest = new Map<Spanning["invocation"]["process"], A>()
  for (const transaction of transactions.filter(({ status }) => status === "ok")) {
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
 * that no other committed transaction has followed yet, and links only these to the next transaction that begins.
 * There is at most one of them per client, so time and space are linear in the number of transactions.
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
