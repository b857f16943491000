/**
 * Bugs that Elle accepts, and that strict judges report as warnings: transactions that were changed, reads of values
 * that could not exist yet, and interleaved writes.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
import { type ClientBinding, isClientOperation, nodeIndex, type Operation } from "../history/History.ts"
import { same } from "../json/JsonValue.ts"
import * as Digraph from "./Digraph.ts"
import { among, entries, valueOf, versionOf } from "./Explanation.ts"
import { type InternalInconsistency, internalInconsistencies } from "./ReadAnomalies.ts"
import { entryOf, realtimeOrder, type Spanning, type Transaction, type TransactionHistory } from "./Transaction.ts"
import { writersOf, writesFollowReads } from "./Versions.ts"

/** Committed transactions whose replies do not match their requests. Maelstrom only looks at the reply. */
export const changedTransactions = ({ transactions }: TransactionHistory): ReadonlyArray<Anomaly> =>
  transactions.flatMap((transaction) => {
    const change = changeOf(transaction)
    const [invocation, reply] = [transaction.invocation, entryOf(transaction)]
    return change === undefined
      ? []
      : among([transaction], { kind: change, asked: invocation.value, answered: reply.value }, [invocation, reply])
  })

const changeOf = ({ status, invocation, completion }: Transaction) => {
  const asked = invocation.value
  const answered = completion?.value
  if (status !== "ok" || !Array.isArray(asked)) {
    return undefined
  }
  if (!Array.isArray(answered) || answered.length !== asked.length) {
    return "changed-transaction"
  }
  let change: "changed-write" | undefined
  for (const [index, request] of asked.entries()) {
    const reply: unknown = answered[index]
    if (!Array.isArray(request)) {
      continue
    }
    if (
      !Array.isArray(reply) ||
      reply.length !== request.length ||
      reply[0] !== request[0] ||
      !same(reply[1], request[1])
    ) {
      return "changed-transaction"
    }
    if (request[0] !== "r" && !same(reply[2], request[2])) {
      change = "changed-write"
    }
  }
  return change
}

/**
 * `garbage-read`, `future-read`: reads of values or elements that no client ever wrote, or whose write had not begun.
 * There is one for each of these. Aborted transactions count as writers, since reading from them is an anomaly of its
 * own.
 *
 * No consistency model allows them. But Elle has no place in the dependency graph for a value without a committed
 * writer, and a read from the future is a cycle only in real time.
 */
export const impossibleReads = (history: TransactionHistory): ReadonlyArray<Anomaly> => {
  const writers = earliestWriters(history)
  const found = new Map<number, Anomaly>()
  for (const reader of history.transactions.filter(({ status }) => status === "ok")) {
    for (const [index, { elements, kind, value, version: last }] of reader.microOperations.entries()) {
      const read = elements ?? (value === history.initial ? [] : [last])
      for (const version of kind === "r" ? read : []) {
        const writer = writers[version]
        const isPossible =
          writer === reader && history.over === "registers"
            ? wroteBefore(reader, version, index)
            : writer !== undefined && writer.invocation.index < (reader.completion?.index ?? Infinity)
        if (!isPossible) {
          getOrInsert(found, version, () => impossibleRead(history, version, reader, writer))
        }
      }
    }
  }
  return [...found.values()]
}

const impossibleRead = (history: TransactionHistory, read: number, reader: Transaction, writer?: Transaction) => {
  const version = versionOf(history, read)
  if (writer === undefined) {
    return among([reader], { kind: "garbage-read", ...version })
  }
  const proof = entries([reader], [writer.invocation])
  return among([reader, writer], { kind: "future-read", ...version, isOwn: writer === reader }, proof)
}

/**
 * Reads of registers that return an older value than the transaction itself wrote there before.
 *
 * The weakest models allow this, as a concurrent transaction may write in between. So only values count that were there
 * before the transaction began, or that it had replaced itself.
 */
export const unseenOwnWrites = (history: TransactionHistory): ReadonlyArray<InternalInconsistency> => {
  const writers = earliestWriters(history)
  const isOlder = ({ read, transaction }: InternalInconsistency): boolean => {
    const writer = writers[read.version]
    if (writer === undefined) {
      return read.value === history.initial
    }
    return writer === transaction
      ? // A reply with another value for this write is a `changed-write`.
        transaction.microOperations.some(({ kind, version }) => kind === "w" && version === read.version)
      : (writer.completion?.index ?? Infinity) < transaction.invocation.index
  }
  return internalInconsistencies(history, { afterInitial: false }).filter(
    (found) => found.expected.kind === "w" && isOlder(found)
  )
}

// The reply can have another value than the one that was sent and stored.
const wroteBefore = ({ microOperations, requested }: Transaction, version: number, index: number): boolean =>
  [microOperations, requested].some((operations) =>
    operations.slice(0, index).some((operation) => operation.kind === "w" && operation.version === version)
  )

// The first transaction that was requested to write each version, regardless of its reply.
const earliestWriters = ({ transactions, versions }: TransactionHistory): ReadonlyArray<Transaction | undefined> => {
  const writers = Array.from({ length: versions.size }, (): Transaction | undefined => undefined)
  for (const transaction of transactions) {
    for (const { kind, version } of transaction.requested) {
      const known = writers[version]
      if (kind === "w" && (known === undefined || transaction.invocation.index < known.invocation.index)) {
        writers[version] = transaction
      }
    }
  }
  return writers
}

/**
 * G0, dirty write: two transactions overwrote each other's writes (Adya, "Weak Consistency", 1999).
 *
 * Elle finds a dirty write only if transactions read a key before they write it. The results and times of reads reveal
 * more, under one assumption:
 *
 * > A node has one copy of each key, which goes from one version to the next, and reads return the content of their
 * > node's copy. If there is only one node, a transaction's writes are in its copies when the client gets the reply.
 *
 * So a version was in place when a read of it ended, and with a single node also when its writer was answered. It was
 * not yet replaced when a read of it began, or its writer. If a version was in place before another one was last known
 * to be current, it came first in this copy. If some keys of a node went from a write of T1 to one of T2, and others
 * from T2 to T1 (or in a longer cycle), then the writes of these transactions were interleaved. Transactions applied as
 * a whole would have the same order for all keys. Each node is examined by itself. With several nodes the times of
 * writes are ignored, since replication may be asynchronous and the last writer may win.
 *
 * The assumption is tested. If any key at any node ever seems to go back to an earlier version, reads of this system
 * are stale or mixed, and nothing is concluded. Nothing is concluded either from fewer than 300 reads that could have
 * shown this and did not. By the rule of three (if an event did not occur in n trials, its rate is below 3/n with 95%
 * confidence), less than 1% of the reads are stale then. There remains a small chance that a cycle is due to rare stale
 * reads that show up nowhere else.
 *
 * The result has the shortest cycle of each set of transactions that are on cycles.
 */
export const dirtyWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const committed = history.transactions.filter(({ status }) => status === "ok")
  const byNode = Map.groupBy(committed, ({ invocation }) =>
    isClientOperation(invocation) ? nodeIndex(invocation, binding) : -1
  )
  const copies = Array.from(byNode.values(), (ofNode) => copyHistory(history, ofNode, binding.nodeCount === 1))
  const trusted = copies.some((copy) => goesBack(history, copy)) ? [] : copies
  return trusted
    .filter(({ witnesses }) => witnesses >= enoughWitnesses)
    .flatMap(({ overwrites }) => Digraph.stepCycles(history.transactions.length, overwrites))
    .map((cycle) => dirtyWrite(history, cycle))
}

// The rule of three for a rate of 1%.
const enoughWitnesses = 3 / 0.01

const goesBack = (history: TransactionHistory, { overwrites, staleToInitial }: CopyHistory): boolean => {
  const edges = new Digraph.EdgeList()
  writesFollowReads(history, (version, successor) => edges.add(version, successor))
  for (const { earlier, later } of overwrites) {
    edges.add(earlier.version, later.version)
  }
  return staleToInitial || Digraph.cyclicComponents(Digraph.make(history.versions.size, edges)).length > 0
}

const dirtyWrite = (history: TransactionHistory, cycle: ReadonlyArray<Overwrite>): Anomaly => {
  const writers = cycle.map(({ earlier }) => earlier.writer)
  const steps = cycle.map(({ earlier, later }) => ({
    ...versionOf(history, earlier.version),
    from: writers.indexOf(earlier.writer) + 1,
    since: earlier.completion.index,
    to: writers.indexOf(later.writer) + 1,
    next: valueOf(history, later.version),
    until: later.invocation.index
  }))
  const times = cycle.flatMap(({ earlier, later }) => [earlier.completion, later.invocation])
  return among(writers, { kind: "interleaved-writes", steps }, entries(writers, times))
}

/**
 * What the clients of one node observed of its copies.
 *
 * - `overwrites`: pairs of versions of which the first preceded the second. Further pairs follow by transitivity.
 * - `staleToInitial`: a read returned null after the key had a value.
 * - `witnesses`: the number of reads that began after their key had had two versions. A stale one would have shown up.
 */
interface CopyHistory {
  readonly overwrites: ReadonlyArray<Overwrite>
  readonly staleToInitial: boolean
  readonly witnesses: number
}

/** An edge between two writers: one version was in place before the other was last known to be current. */
type Overwrite = Digraph.Edge & { readonly earlier: VersionInterval; readonly later: VersionInterval }

/**
 * The time in which a copy is known to have had a version: it was in place at the `completion` of a transaction that
 * observed it, and not yet replaced at the `invocation` of another.
 */
interface VersionInterval extends Spanning {
  readonly version: number
  readonly writer: Transaction
  readonly completion: Operation
  invocation: Operation
}

/** What the `transactions` of a node show. If `writesAreInPlace`, so do their own writes. */
const copyHistory = (
  history: TransactionHistory,
  transactions: ReadonlyArray<Transaction>,
  writesAreInPlace: boolean
): CopyHistory => {
  const { writers } = writersOf(history)
  const copies = new Map<number, VersionInterval>()
  const extend = (version: number, writer: Transaction, observer: Transaction) => {
    const interval = copies.get(version)
    if (interval === undefined) {
      const latest = observer.invocation.index > writer.invocation.index ? observer : writer
      const [completion, { invocation }] = [entryOf(observer), latest]
      copies.set(version, { status: "ok", version, writer, completion, invocation })
    } else if (observer.invocation.index > interval.invocation.index) {
      // Transactions are in the order of their completions, so the first observer remains the earliest.
      interval.invocation = observer.invocation
    }
  }
  for (const transaction of transactions) {
    for (const { version } of transaction.externalReads) {
      const writer = writers[version]
      if (writer !== undefined && writer !== transaction) {
        extend(version, writer, transaction)
      }
    }
    for (const { version } of writesAreInPlace ? transaction.externalWrites : []) {
      extend(version, transaction, transaction)
    }
  }
  const byKey = Map.groupBy(copies.values(), ({ version }) => history.versions.first(version))
  let witnesses = 0
  let staleToInitial = false
  for (const { externalReads, invocation } of transactions) {
    for (const { key, value } of externalReads) {
      // The versions of a key are in the order in which they were in place.
      const [first, second] = byKey.get(key) ?? []
      staleToInitial ||= value === history.initial && (first?.completion.index ?? Infinity) < invocation.index
      witnesses += (second?.completion.index ?? Infinity) < invocation.index ? 1 : 0
    }
  }
  const overwrites = [...byKey.values()]
    .flatMap((ofKey) => Array.from(realtimeOrder(ofKey)))
    .map(([earlier, later]) => ({ source: earlier.writer.index, target: later.writer.index, earlier, later }))
  return { overwrites, staleToInitial, witnesses }
}
