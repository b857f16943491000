/**
 * Anomalies that single reads and writes show, without an order of transactions: aborted and intermediate reads,
 * transactions that contradict themselves, and lost updates. Lists show a few more, since each contains its own past.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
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
  versionRecord,
  written
} from "./Explanation.ts"
import { entryOf, type MicroOperation, type Transaction, type TransactionHistory } from "./Transaction.ts"
import { lastWriters, type ListOrder, listReads, type Writers } from "./Versions.ts"

/**
 * G1a, aborted read: a committed transaction read a value that only an aborted one wrote (Adya, "Weak Consistency",
 * 1999). There is one case for each read, and for lists one for each such element.
 */
export const abortedReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const aborted = lastWriters(history, ["fail"])
  return dirtyReads(history, aborted, ({ elements, version }) => elements ?? [version]).map((found) =>
    dirtyReadCase(history, found, { kind: "G1a", ...versionOf(history, found.version) })
  )
}

/**
 * G1b, intermediate read: a committed transaction read a value that another one overwrote before it ended (Adya, "Weak
 * Consistency", 1999). There is one case for each read.
 *
 * As in Elle, what a client asked for counts too if the node's reply has other writes. Even the transaction itself must
 * not read that.
 */
export const intermediateReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const intermediate: Array<Transaction | undefined> = []
  const own = new Set<number>()
  for (const transaction of history.transactions) {
    const { isExternal, microOperations, requested } = transaction
    for (const operations of isExternal ? [] : [requested, microOperations]) {
      const latest = new Map<number, number>()
      for (const { key, version } of operations.filter(({ kind }) => kind === "w")) {
        const overwritten = latest.get(key)
        if (overwritten !== undefined) {
          intermediate[overwritten] = transaction
          if (operations === microOperations) {
            own.add(overwritten)
          }
        }
        latest.set(key, version)
      }
    }
  }
  return dirtyReads(history, intermediate, ({ version }) => [version], own).map((found) =>
    dirtyReadCase(history, found, {
      kind: "G1b",
      ...versionOf(history, found.version),
      last: own.has(found.version) ? written(history, found.writer, found.read.key) : undefined,
      isOwn: found.reader === found.writer
    })
  )
}

/** A committed transaction's read of a `version` that `writer` never made final. */
interface DirtyRead {
  readonly version: number
  readonly reader: Transaction
  readonly read: MicroOperation
  readonly writer: Transaction
}

/**
 * The reads of committed transactions that returned a version in `writers`. A transaction may read its `own` ones, by
 * default all.
 */
const dirtyReads = (
  { transactions }: TransactionHistory,
  writers: Writers,
  versionsIn: (read: MicroOperation) => ReadonlyArray<number>,
  own?: ReadonlySet<number>
): ReadonlyArray<DirtyRead> => {
  const found: Array<DirtyRead> = []
  for (const reader of writers.some((writer) => writer !== undefined) ? transactions : []) {
    for (const read of reader.status === "ok" ? reader.microOperations : []) {
      for (const version of read.kind === "r" ? versionsIn(read) : []) {
        const writer = writers[version]
        if (writer !== undefined && (writer !== reader || own?.has(version) === false)) {
          found.push({ reader, read, version, writer })
        }
      }
    }
  }
  return found
}

const readRecord = (history: TransactionHistory, reader: Transaction, read: MicroOperation) => ({
  op: operation(reader),
  mop: plain(history, read)
})

const dirtyReadCase = (
  history: TransactionHistory,
  { reader, read, version, writer }: DirtyRead,
  finding: Extract<Finding, { kind: "G1a" | "G1b" }>
): AnomalyCase => ({
  anomaly: finding.kind,
  size: 2,
  record: {
    ...readRecord(history, reader, read),
    writer: operation(writer),
    ...(history.over === "lists" && { element: versionRecord(history, version).value })
  },
  explain: () =>
    among([writer, reader], { ...finding, entry: entryOf(reader).index }, entries([writer, reader]), {
      picture: picture(history, [{ relation: "wr", from: writer, to: reader, version }])
    })
})

/**
 * Internal consistency: within a transaction, a read returns what the transaction last wrote or read there (Cerone,
 * Bernardi, Gotsman, "A Framework for Transactional Consistency Models with Atomic Visibility", 2015).
 */
export const inconsistentReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> =>
  (history.over === "lists"
    ? contradictions(history, contradictionOverLists)
    : internalInconsistencies(history, { afterInitial: false })
  ).map((found) => ({
    anomaly: "internal",
    size: 1,
    record: { ...readRecord(history, found.transaction, found.read), expected: content(history, found.expected) },
    explain: () => explainInternal(history, found)
  }))

/** A read that contradicts an earlier micro-operation of the same transaction on the same key. */
export interface InternalInconsistency {
  readonly transaction: Transaction
  readonly read: MicroOperation
  readonly expected: MicroOperation
}

/**
 * The first contradiction in each committed transaction over registers.
 *
 * Maelstrom accepts that a value changes after it was first read as null; later versions of Elle do not. With
 * `afterInitial` such a change is reported too.
 */
export const internalInconsistencies = (
  history: TransactionHistory,
  { afterInitial }: { readonly afterInitial: boolean }
): ReadonlyArray<InternalInconsistency> => {
  const ignored = afterInitial ? undefined : history.initial
  return contradictions(history, (transaction) => contradictionOverRegisters(transaction, ignored))
}

export const explainInternal = (
  history: TransactionHistory,
  { transaction, read, expected }: InternalInconsistency
): Anomaly =>
  among([transaction], {
    kind: "internal",
    ...versionOf(history, expected.version),
    before: expected.kind === "w" ? undefined : content(history, expected),
    read: content(history, read)
  })

// Transactions that access each key once, or only to write what they have read, cannot contradict themselves.
const contradictions = (
  { transactions }: TransactionHistory,
  contradictionIn: (transaction: Transaction) => InternalInconsistency | undefined
): ReadonlyArray<InternalInconsistency> =>
  transactions
    .filter(({ isExternal, status }) => status === "ok" && !isExternal)
    .flatMap((each) => contradictionIn(each) ?? [])

const contradictionOverRegisters = (
  transaction: Transaction,
  ignored: number | undefined
): InternalInconsistency | undefined => {
  const latest = new Map<number, MicroOperation>()
  for (const microOperation of transaction.microOperations) {
    if (microOperation.kind === "r") {
      const expected = latest.get(microOperation.key)
      if (expected !== undefined && expected.value !== ignored && expected.value !== microOperation.value) {
        return { transaction, read: microOperation, expected }
      }
    }
    latest.set(microOperation.key, microOperation)
  }
  return undefined
}

// A read must return the list that the transaction last read, followed by what it has appended since. As with
// registers, a list that was first read as empty may change.
const contradictionOverLists = (transaction: Transaction): InternalInconsistency | undefined => {
  const known = new Map<number, KnownList>()
  for (const operation of transaction.microOperations) {
    const { elements = [], key, kind, version } = operation
    const before = known.get(key) ?? { isWhole: false, elements: [], latest: operation }
    if (kind === "w") {
      known.set(key, { isWhole: before.isWhole, elements: [...before.elements, version], latest: operation })
    } else if (before.elements.length === 0 || fits(elements, before)) {
      known.set(key, { isWhole: true, elements, latest: operation })
    } else {
      return { transaction, read: operation, expected: before.latest }
    }
  }
  return undefined
}

/** The elements of a list that a transaction knows: all of them, or only the last ones. */
interface KnownList {
  readonly isWhole: boolean
  readonly elements: ReadonlyArray<number>
  readonly latest: MicroOperation
}

const fits = (list: ReadonlyArray<number>, { elements, isWhole }: KnownList): boolean => {
  const start = list.length - elements.length
  return (isWhole ? start === 0 : start >= 0) && elements.every((element, index) => list[start + index] === element)
}

/**
 * Lost update: two committed transactions read the same version of a key, and both replaced it (Berenson et al., "A
 * Critique of ANSI SQL Isolation Levels", 1995). The second one did not see the update of the first.
 *
 * This needs no order of versions, so it is found even where no cycle is.
 */
export const lostUpdates = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const replacedBy = new Map<number, Transaction>()
  const updates = new Map<number, Array<Transaction>>()
  for (const transaction of history.transactions.filter(({ status }) => status === "ok")) {
    for (const version of replacedVersions(transaction)) {
      const first = getOrInsert(replacedBy, version, () => transaction)
      if (first !== transaction) {
        getOrInsert(updates, version, () => [first]).push(transaction)
      }
    }
  }
  return Array.from(updates, ([version, transactions]) => ({
    anomaly: "lost-update",
    size: transactions.length,
    record: { ...versionRecord(history, version), txns: transactions.map(operation) },
    explain: () => explainLostUpdate(history, version, transactions[0]!, transactions[1]!)
  }))
}

// As in Elle, the first read of a key counts even if the transaction had written the key before. Such a read returns
// the transaction's own value, which others can only have seen in an intermediate read.
const replacedVersions = ({ microOperations }: Transaction): ReadonlySet<number> => {
  const reads = new Map<number, number>()
  const replaced = new Set<number>()
  for (const { kind, key, version } of microOperations) {
    const read = reads.get(key)
    if (kind === "r" && read === undefined) {
      reads.set(key, version)
    } else if (kind === "w" && read !== undefined) {
      replaced.add(read)
    }
  }
  return replaced
}

const explainLostUpdate = (
  history: TransactionHistory,
  version: number,
  ...both: [Transaction, Transaction]
): Anomaly => {
  const key = history.versions.first(version)
  const [first, second] = both
  const missed = (from: Transaction, to: Transaction): Dependency => {
    const next = to.externalWrites.find((write) => write.key === key)!.version
    return { relation: "rw", from, to, version, next }
  }
  const facts = { ...versionOf(history, version), written: both.map((each) => written(history, each, key)) }
  const cycle = picture(history, [missed(first, second), missed(second, first)])
  return among(both, { kind: "lost-update", ...facts }, entries(both), { picture: cycle })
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
  incompatible.map(([first, second]) => ({
    anomaly: "incompatible-order",
    size: 2,
    record: {
      key: history.keys.values[first.read.key],
      values: [content(history, first.read), content(history, second.read)]
    },
    explain: () =>
      among([first.reader, second.reader], {
        kind: "incompatible-order",
        ...versionOf(history, first.read.version),
        read: content(history, first.read),
        other: content(history, second.read)
      })
  }))

/** A read of a list that contains an element twice. */
const duplicateElements = (history: TransactionHistory): ReadonlyArray<AnomalyCase> => {
  const cases: Array<AnomalyCase> = []
  for (const { elements, read, reader } of listReads(history)) {
    if (new Set(elements).size === elements.length) {
      continue
    }
    const copies = [...Map.groupBy(elements, (element) => element)].filter(([, same]) => same.length > 1)
    const duplicates = Object.fromEntries(copies.map(([copy, same]) => [versionName(history, copy), same.length]))
    const facts = () => ({ ...versionOf(history, copies[0]![0]), read: content(history, read) })
    cases.push({
      anomaly: "duplicate-elements",
      size: elements.length,
      record: { ...readRecord(history, reader, read), duplicates },
      explain: () => among([reader], { kind: "duplicate-elements", ...facts() })
    })
  }
  return cases
}

/** A committed append behind an aborted one, which should not be in the list. */
const dirtyUpdates = (history: TransactionHistory, { versions }: ListOrder): ReadonlyArray<AnomalyCase> => {
  const writers = lastWriters(history, ["ok", "fail", "info"])
  const cases: Array<AnomalyCase> = []
  for (const ofKey of versions.values()) {
    /** Of several aborted appends in a row, the first one is reported. */
    let aborted: number | undefined
    for (const version of ofKey) {
      const writer = writers[version]
      if (writer?.status === "fail") {
        aborted ??= version
      } else if (writer?.status === "ok") {
        if (aborted !== undefined) {
          cases.push(dirtyUpdate(history, aborted, version, writers))
        }
        aborted = undefined
      }
    }
  }
  return cases
}

const dirtyUpdate = (history: TransactionHistory, aborted: number, after: number, writers: Writers): AnomalyCase => {
  const transactions = [writers[aborted]!, writers[after]!]
  const [version, next] = [versionOf(history, aborted), valueOf(history, after)]
  return {
    anomaly: "dirty-update",
    size: 2,
    record: { key: version.key, values: [version.value, next], txns: transactions.map(operation) },
    explain: () => among(transactions, { kind: "dirty-update", ...version, next })
  }
}

/** A read of an element that the same transaction appended only later. Each transaction has at most one case. */
const futureReads = (history: TransactionHistory): ReadonlyArray<AnomalyCase> =>
  history.transactions.flatMap((reader): AnomalyCase | [] => {
    const operations = reader.status === "ok" ? reader.microOperations : []
    const appended = operations.findIndex(
      ({ kind, version }, index) =>
        kind === "w" && operations.slice(0, index).some(({ elements }) => elements?.includes(version) === true)
    )
    if (appended === -1) {
      return []
    }
    const { version } = operations[appended]!
    const read = operations.find(({ elements }) => elements?.includes(version) === true)!
    const element = versionName(history, version)
    return {
      anomaly: "future-read",
      size: 1,
      record: { ...readRecord(history, reader, read), element },
      explain: () => among([reader], { kind: "future-read", ...versionOf(history, version), isOwn: true })
    }
  })
