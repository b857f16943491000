/**
 * Anomalies that single reads and writes show, without an order of transactions: aborted and intermediate reads,
 * transactions that contradict themselves, and lost updates. Lists show more anomalies, since they contain their past.
 */
import type { Anomaly } from "../Verdict.ts"
import { getOrInsert } from "../../data/MultiMap.ts"
import type { Finding } from "../findings/Finding.ts"
import { type Dependency, picture } from "./DependencyGraph.ts"
import {
  among,
  type AnomalyCase,
  content,
  entries,
  operation,
  plain,
  valueOf,
  versionName,
  versionOf,
  versionRecord
} from "./Explanation.ts"
import {
  earlier,
  entryOf,
  isWrite,
  type MicroOperation,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { lastWriters, type ListOrder, listWitness } from "./Versions.ts"

/**
 * G1a, aborted read: a committed transaction read a value that only an aborted transaction wrote (Adya, "Weak
 * Consistency", 1999). There is one case for each read, or for each such element of a list.
 */
export const abortedReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const writers = lastWriters(history, ["fail"])
  return history.reads.flatMap((read) =>
    (read.elements ?? [read.version])
      .filter((version) => writers[version] !== undefined)
      .map((version) => dirtyRead(history, read, version, writers[version]!, { kind: "G1a" }))
  )
}

/**
 * G1b, intermediate read: a committed transaction read a value that its writer overwrote before it ended (Adya, "Weak
 * Consistency", 1999). There is one case for each read.
 *
 * As in Elle, the requested writes also count if the node's reply has different writes. Not even the transaction
 * itself may read such a write.
 */
export const intermediateReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const writers = lastWriters(history, ["ok", "fail", "info"], {
    writes: ({ microOperations, requested }) => [...requested, ...microOperations].filter(isIntermediate)
  })
  return history.reads.flatMap((read) => {
    const { key, transaction, version } = read
    const writer = writers[version]
    const isReplied = writer?.microOperations.some((write) => isIntermediate(write) && write.version === version)
    if (writer === undefined || (writer === transaction && isReplied)) {
      return []
    }
    const last = isReplied ? valueOf(history, lastWrite(writer, key)) : undefined
    return dirtyRead(history, read, version, writer, { kind: "G1b", last, isOwn: writer === transaction })
  })
}

const isIntermediate = ({ isExternal, kind }: MicroOperation): boolean => kind === "w" && !isExternal

const lastWrite = ({ externalWrites }: Transaction, key: number): number =>
  externalWrites.find((write) => write.key === key)!.version

const readRecord = (history: TransactionHistory, read: MicroOperation) => ({
  op: operation(read.transaction),
  mop: plain(history, read)
})

/** The case of a read of a `version` that `writer` never made final. */
const dirtyRead = (
  history: TransactionHistory,
  read: MicroOperation,
  version: number,
  writer: Transaction,
  { kind, ...more }: { readonly kind: "G1a" | "G1b"; readonly last?: unknown; readonly isOwn?: boolean }
): AnomalyCase => ({
  anomaly: kind,
  size: 2,
  record: {
    ...readRecord(history, read),
    writer: operation(writer),
    ...(history.over === "lists" && { element: valueOf(history, version) })
  },
  explain: () => {
    const both = [writer, read.transaction]
    const finding = { kind, ...versionOf(history, version), ...more, entry: entryOf(read.transaction).index } as Finding
    const step: Dependency = { relation: "wr", from: writer, to: read.transaction, version }
    return among(both, finding, entries(both), { picture: picture(history, [step]) })
  }
})

/**
 * Internal consistency: within a transaction, a read returns the value that the transaction last wrote or read (Cerone,
 * Bernardi, Gotsman, "A Framework for Transactional Consistency Models with Atomic Visibility", 2015).
 */
export const inconsistentReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> =>
  internalInconsistencies(history, { afterInitial: false }).map((read) => ({
    anomaly: "internal",
    size: 1,
    record: { ...readRecord(history, read), expected: content(history, read.previous!) },
    explain: () => explainInternal(history, read)
  }))

/**
 * The first read of each committed transaction that contradicts the previous micro-operation on its key.
 *
 * Maelstrom accepts that a register changes after it was read as null; later versions of Elle do not. With
 * `afterInitial` such a change is reported too.
 */
export const internalInconsistencies = (
  { initial, over, reads }: TransactionHistory,
  { afterInitial }: { readonly afterInitial: boolean }
): ReadonlyArray<MicroOperation> => {
  const contradictsRegister = ({ previous, value }: MicroOperation): boolean =>
    previous !== undefined && previous.value !== value && (afterInitial || previous.value !== initial)
  return reads
    .filter(over === "lists" ? contradictsList : contradictsRegister)
    .filter(({ transaction }, index, all) => transaction !== all[index - 1]?.transaction)
}

// A read must return the list that the transaction last read, followed by the elements that it has appended since. Like
// a register, a list that was read as empty may change.
const contradictsList = (read: MicroOperation): boolean => {
  const before = earlier(read).toReversed()
  const lastRead = before.findLastIndex(({ kind }) => kind === "r")
  const known = before.slice(Math.max(0, lastRead)).flatMap(({ elements, version }) => elements ?? version)
  const actual = lastRead === -1 ? read.elements!.slice(-known.length) : read.elements!
  return known.length > 0 && (actual.length !== known.length || known.some((each, index) => each !== actual[index]))
}

export const explainInternal = (history: TransactionHistory, read: MicroOperation): Anomaly =>
  among([read.transaction], {
    kind: "internal",
    ...versionOf(history, read.previous!.version),
    before: isWrite(read.previous!) ? undefined : content(history, read.previous!),
    read: content(history, read)
  })

/**
 * Lost update: two committed transactions read the same version of a key, and both replaced it (Berenson et al., "A
 * Critique of ANSI SQL Isolation Levels", 1995). The second transaction did not see the first update.
 *
 * This needs no order of versions, so it is found even if the graph has no cycle.
 */
export const lostUpdates = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const replacedBy = new Map<number, Transaction>()
  const updates = new Map<number, Array<Transaction>>()
  for (const transaction of history.committed) {
    for (const version of new Set(transaction.microOperations.filter(isWrite).map(replacedVersion))) {
      if (version !== undefined && getOrInsert(replacedBy, version, () => transaction) !== transaction) {
        getOrInsert(updates, version, () => [replacedBy.get(version)!]).push(transaction)
      }
    }
  }
  return Array.from(updates, ([version, transactions]) => ({
    anomaly: "lost-update",
    size: transactions.length,
    record: { ...versionRecord(history, version), txns: transactions.map(operation) },
    explain: () => explainLostUpdate(history, version, transactions.slice(0, 2))
  }))
}

// As in Elle, the first read of a key counts even if the transaction had written the key before. Such a read returns
// the transaction's own value, which other transactions can only have seen in an intermediate read.
const replacedVersion = (write: MicroOperation): number | undefined =>
  earlier(write).findLast(({ kind }) => kind === "r")?.version

const explainLostUpdate = (history: TransactionHistory, version: number, both: ReadonlyArray<Transaction>): Anomaly => {
  const next = (writer: Transaction): number => lastWrite(writer, history.versions.first(version))
  const missed = (from: Transaction, to: Transaction): Dependency => ({
    relation: "rw",
    from,
    to,
    version,
    next: next(to)
  })
  const cycle = [missed(both[0]!, both[1]!), missed(both[1]!, both[0]!)]
  const facts = { ...versionOf(history, version), written: both.map((each) => valueOf(history, next(each))) }
  return among(both, { kind: "lost-update", ...facts }, entries(both), { picture: picture(history, cycle) })
}

/** The anomalies that only lists show, given the order of each list. After `elle.list-append`. */
export const listAnomalies = (history: TransactionHistory, order: ListOrder): ReadonlyArray<AnomalyCase> => [
  ...incompatibleOrders(history, order),
  ...duplicateElements(history),
  ...dirtyUpdates(history, order),
  ...futureReads(history)
]

/** Two reads of a list neither of which is a prefix of the other: the list lost an element, or changed its order. */
const incompatibleOrders = (history: TransactionHistory, { incompatible }: ListOrder): ReadonlyArray<AnomalyCase> =>
  incompatible.map(([first, second]) => {
    const version = versionOf(history, first.version)
    const [read, other] = [content(history, first), content(history, second)]
    const finding = { kind: "incompatible-order", ...version, read, other } as const
    return caseOf([first.transaction, second.transaction], finding, { key: version.key, values: [read, other] })
  })

/** A read of a list that contains an element twice. Reads in transactions of unknown outcome count too. */
const duplicateElements = (history: TransactionHistory): ReadonlyArray<AnomalyCase> =>
  history.transactions
    .flatMap(({ microOperations, status }) => (status === "fail" ? [] : microOperations))
    .filter(({ elements = [] }) => new Set(elements).size < elements.length)
    .map((read) => {
      const copies = [...Map.groupBy(read.elements!, (element) => element)].filter(([, same]) => same.length > 1)
      const duplicates = Object.fromEntries(copies.map(([copy, same]) => [versionName(history, copy), same.length]))
      const facts = { ...versionOf(history, copies[0]![0]), read: content(history, read) }
      const record = { ...readRecord(history, read), duplicates }
      return caseOf([read.transaction], { kind: "duplicate-elements", ...facts }, record, read.elements!.length)
    })

/** A committed append after an aborted append. Of several aborted appends in a row, the first is reported. */
const dirtyUpdates = (history: TransactionHistory, { versions }: ListOrder): ReadonlyArray<AnomalyCase> => {
  const writers = lastWriters(history, ["ok", "fail", "info"])
  const isCommitted = (version: number): boolean => writers[version]!.status === "ok"
  return [...versions.values()].flatMap((list) => {
    const decided = list.filter((version) => (writers[version]?.status ?? "info") !== "info")
    const changes = decided.filter((version, at) => at === 0 || isCommitted(version) !== isCommitted(decided[at - 1]!))
    return changes.flatMap((after, at) => {
      const aborted = changes[at - 1]
      if (aborted === undefined || !isCommitted(after)) {
        return []
      }
      const both = [writers[aborted]!, writers[after]!]
      const [version, next] = [versionOf(history, aborted), valueOf(history, after)]
      const record = { key: version.key, values: [version.value, next], txns: both.map(operation) }
      const explain = () => {
        const { reader } = listWitness(history, aborted, after)!
        const all = [...new Set([...both, reader])]
        return among(all, { kind: "dirty-update", ...version, next, reader: all.indexOf(reader) + 1 })
      }
      return { anomaly: "dirty-update" as const, size: both.length, record, explain }
    })
  })
}

/** A read of an element that the same transaction appended only later. Each transaction has at most one case. */
const futureReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> =>
  history.committed.flatMap((reader) => {
    const write = reader.microOperations.find((each) => isWrite(each) && readBefore(each) !== undefined)
    if (write === undefined) {
      return []
    }
    const record = { ...readRecord(history, readBefore(write)!), element: versionName(history, write.version) }
    return caseOf([reader], { kind: "future-read", ...versionOf(history, write.version), isOwn: true }, record)
  })

const readBefore = (write: MicroOperation): MicroOperation | undefined =>
  earlier(write).findLast(({ elements }) => elements?.includes(write.version))

const caseOf = (
  transactions: ReadonlyArray<Transaction>,
  finding: Extract<Finding, { kind: AnomalyCase["anomaly"] }>,
  record: unknown,
  size = transactions.length
): AnomalyCase => ({ anomaly: finding.kind, size, record, explain: () => among(transactions, finding) })
