/**
 * Bugs that Elle accepts, and that strict judges report as warnings: transactions that were changed, reads of values
 * that could not exist yet, and interleaved writes.
 */
import type { Anomaly } from "../Verdict.ts"
import { getOrInsert } from "../../data/MultiMap.ts"
import { type ClientBinding, isClientOperation, nodeIndex, type Operation } from "../../record/History.ts"
import { same } from "../../data/JsonValue.ts"
import * as Digraph from "./Digraph.ts"
import { among, entries, valueOf, versionOf } from "./Explanation.ts"
import { internalInconsistencies } from "./ReadAnomalies.ts"
import {
  endOf,
  entryOf,
  isOwnVersion,
  isWrite,
  type MicroOperation,
  realtimeOrder,
  type Spanning,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { requestedWriters, type Writers, writersOf, writesFollowReads } from "./Versions.ts"

/** Committed transactions whose replies do not match their requests. Maelstrom only looks at the reply. */
export const changedTransactions = ({ committed }: TransactionHistory): ReadonlyArray<Anomaly> =>
  committed
    .filter((transaction) => !repeatsRequest(transaction, hasSameWrite))
    .map((transaction) => changed(transaction))

/** The anomaly of a reply that differs from its request. `keyType` is the type of a key that the request lacks. */
export const changed = (transaction: Transaction, keyType?: string): Anomaly => {
  const kind = repeatsRequest(transaction, hasSameKey) ? "changed-write" : "changed-transaction"
  const [invocation, reply] = [transaction.invocation, entryOf(transaction)]
  return among([transaction], { kind, asked: invocation.value, answered: reply.value, keyType }, [invocation, reply])
}

type Match = (request: ReadonlyArray<unknown>, reply: ReadonlyArray<unknown>) => boolean

const hasSameKey: Match = (request, reply) =>
  request.length === reply.length && request[0] === reply[0] && same(request[1], reply[1])

const hasSameWrite: Match = (request, reply) =>
  hasSameKey(request, reply) && (request[0] === "r" || same(request[2], reply[2]))

const repeatsRequest = ({ invocation: { value: asked }, completion }: Transaction, matches: Match): boolean => {
  const answered = completion?.value
  return (
    !Array.isArray(asked) ||
    (Array.isArray(answered) &&
      answered.length === asked.length &&
      asked.every((part, at) => !Array.isArray(part) || (Array.isArray(answered[at]) && matches(part, answered[at]))))
  )
}

/**
 * `garbage-read`, `future-read`: reads of values or elements that no client ever wrote, or whose write had not begun.
 * Each value is reported once. Aborted transactions count as writers, since an aborted read is a separate anomaly.
 *
 * No consistency model allows such reads. But Elle's dependency graph has no place for a value without a committed
 * writer, and a read from the future is a cycle only in real time.
 */
export const impossibleReads = (history: TransactionHistory): ReadonlyArray<Anomaly> => {
  const writers = earliestWriters(history)
  const found = new Map<number, Anomaly>()
  for (const read of history.reads) {
    const reader = read.transaction
    for (const version of read.elements ?? (read.value === history.initial ? [] : [read.version])) {
      const writer = writers[version]
      const isPossible =
        writer === reader && history.over === "registers"
          ? isOwnVersion(read) || wasRequestedBefore(read)
          : writer !== undefined && writer.invocation.index < endOf(reader)
      if (!isPossible) {
        getOrInsert(found, version, () => impossibleRead(history, version, reader, writer))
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
 * Reads of registers that return an older value than the transaction itself wrote to them before.
 *
 * The weakest models allow this, as a concurrent transaction may write in between. So a value only counts if it was
 * written before the transaction began, or if the transaction itself had replaced it.
 */
export const unseenOwnWrites = (history: TransactionHistory): ReadonlyArray<MicroOperation> => {
  const writers = earliestWriters(history)
  const isOlder = ({ transaction, value, version }: MicroOperation): boolean => {
    const writer = writers[version]
    // A reply with a different value for the transaction's own write is a `changed-write`.
    return writer === transaction
      ? transaction.microOperations.some((write) => isWrite(write) && write.version === version)
      : writer === undefined
        ? value === history.initial
        : endOf(writer) < transaction.invocation.index
  }
  return internalInconsistencies(history, { afterInitial: false }).filter(
    (read) => isWrite(read.previous!) && isOlder(read)
  )
}

// A reply can have a different value than the write that was sent and stored.
const wasRequestedBefore = (read: MicroOperation): boolean => {
  const { microOperations, requested } = read.transaction
  return requested
    .slice(0, microOperations.indexOf(read))
    .some((each) => isWrite(each) && each.version === read.version)
}

const earliestWriters = (history: TransactionHistory): Writers => {
  const byBeginning = history.transactions.toSorted((left, right) => left.invocation.index - right.invocation.index)
  return requestedWriters(history, byBeginning).writers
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
 * not yet replaced when a read of it or its writer began. If a version was in place before a second version was last
 * known to be current, it came first in this copy. If some keys of a node went from a write of T1 to one of T2, and
 * others from T2 to T1 (or in a longer cycle), then the writes of these transactions were interleaved. Transactions
 * applied as a whole would have the same order for all keys. Each node is examined by itself. With several nodes the
 * times of writes are ignored, since replication may be asynchronous and the last writer may win.
 *
 * The assumption is tested. If any key at any node ever seems to go back to an earlier version, reads of this system
 * are stale or mixed, and nothing is concluded. Nothing is concluded either from fewer than 300 reads that could have
 * shown this and did not. By the rule of three (if an event did not occur in n trials, its rate is below 3/n with 95%
 * confidence), less than 1% of the reads are stale then. There remains a small chance that a cycle is due to rare stale
 * reads that show up nowhere else.
 *
 * The result has the shortest cycle of each strongly connected component.
 */
export const dirtyWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const byNode = Map.groupBy(history.committed, ({ invocation }) =>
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
  writesFollowReads(history, edges)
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
 * The copies of one node, as its clients observed them.
 *
 * - `overwrites`: pairs of versions of which the first preceded the second. Further pairs follow by transitivity.
 * - `staleToInitial`: a read returned null after the key had a value.
 * - `witnesses`: the number of reads that began after their key had had two versions. Stale reads would show there.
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
 * observed it, and not yet replaced at the `invocation` of another observer.
 */
interface VersionInterval extends Spanning {
  readonly version: number
  readonly writer: Transaction
  readonly completion: Operation
  invocation: Operation
}

/** Reconstructs the copies of a node from its transactions' reads, and their writes if `writesAreInPlace`. */
const copyHistory = (
  history: TransactionHistory,
  ofNode: ReadonlyArray<Transaction>,
  writesAreInPlace: boolean
): CopyHistory => {
  const { writers } = writersOf(history)
  const copies = new Map<number, VersionInterval>()
  const extend = (version: number, writer: Transaction, observer: Transaction) => {
    // Transactions are sorted by completion, so the first observer has the earliest completion.
    const [completion, { invocation }] = [entryOf(observer), writer]
    const interval = copies.get(version) ?? { status: "ok", version, writer, completion, invocation }
    copies.set(version, interval)
    if (observer.invocation.index > interval.invocation.index) {
      interval.invocation = observer.invocation
    }
  }
  for (const transaction of ofNode) {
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
  for (const { externalReads, invocation } of ofNode) {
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
