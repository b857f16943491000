/**
 * Versions: the order in which the values of each key were written, as far as it can be inferred, and who wrote them.
 *
 * Registers do not reveal their past. For each key, version v precedes version w if
 *
 * - v is null and w was read or written, since every key begins as null;
 * - a committed transaction read v and wrote w: writes follow reads;
 * - a transaction whose last known version was v precedes one whose first known version was w. This holds in the order
 *   of each client if every key is known to be sequentially consistent, and in real time if every key is known to be
 *   linearizable. Maelstrom assumes neither.
 *
 * These sources are added one at a time. If one of them makes the order of a key cyclic, it is left out and the cycle
 * is reported as `cyclic-versions`. Versions about which nothing is known remain unordered. This can hide anomalies but
 * never invents any.
 *
 * Lists only grow at the end, so each list that was read contains all versions before it.
 */
import { Function } from "effect"
import { Groups, IntList } from "../collections/IntList.ts"
import { append, getOrInsert } from "../collections/MultiMap.ts"
import { found } from "../findings/Finding.ts"
import * as Digraph from "./Digraph.ts"
import { type AnomalyCase, entries, valueOf, versionRecord } from "./Explanation.ts"
import {
  type Accesses,
  allAccesses,
  externalAccesses,
  type MicroOperation,
  type Order,
  precedence,
  type Spanning,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"

/**
 * The order of versions: a graph with edges from a version to later ones of the same key, not necessarily all of them.
 * `cyclic` has the cycles that had to be left out.
 */
export interface VersionOrder {
  readonly graph: Digraph.Digraph
  readonly cyclic: ReadonlyArray<AnomalyCase>
}

/**
 * What the order of versions is inferred from. Maelstrom uses external accesses only.
 *
 * - `accesses`: the reads and writes that count.
 * - `sequentialKeys`: each key is sequentially consistent, so a process never sees it go back.
 * - `linearizableKeys`: each key is linearizable, so it never goes back in real time.
 */
export interface VersionOrderOptions {
  readonly accesses: Accesses
  readonly sequentialKeys?: boolean
  readonly linearizableKeys?: boolean
}

/** Infers the order of versions, adding one source at a time, as Elle does. */
export const versionOrder = (history: TransactionHistory, options: VersionOrderOptions): VersionOrder => {
  const all: ReadonlyArray<readonly [name: string, used: boolean | undefined, infer: (link: Link) => void]> = [
    ["initial-state", true, (link) => afterInitial(history, options.accesses, link)],
    ["wfr-keys", true, (link) => writesFollowReads(history, link)],
    ["write-order", options.accesses === allAccesses, (link) => innerWriteOrder(history, link)],
    ["sequential-keys", options.sequentialKeys, (link) => accessOrder(history, precedence.process, link)],
    ["linearizable-keys", options.linearizableKeys, (link) => accessOrder(history, precedence.realtime, link)]
  ]
  const used = all.filter(([, isUsed]) => isUsed === true)
  const graphOf = (sources: typeof all): Digraph.Digraph => {
    const edges = new Digraph.EdgeList()
    for (const [, , infer] of sources) {
      infer((version, successor) => edges.add(version, successor))
    }
    return Digraph.make(history.versions.size, edges)
  }
  // The sources nearly always agree.
  const whole = graphOf(used)
  if (Digraph.cyclicComponents(whole).length === 0) {
    return { graph: whole, cyclic: [] }
  }
  let trusted: typeof all = []
  const cyclic: Array<AnomalyCase> = []
  for (const source of used) {
    const combined = [...trusted, source]
    const cycles = Digraph.cyclicComponents(graphOf(combined))
    if (cycles.length === 0) {
      trusted = combined
    }
    const sources = combined.map(([name]) => name)
    cyclic.push(...cycles.map((versions) => cyclicVersionsCase(history, versions, sources)))
  }
  return { graph: graphOf(trusted), cyclic }
}

const cyclicVersionsCase = (
  history: TransactionHistory,
  versions: ReadonlyArray<number>,
  sources: ReadonlyArray<string>
): AnomalyCase => {
  const isConcerned = ({ version }: MicroOperation) => versions.includes(version)
  const { key } = versionRecord(history, versions[0]!)
  const values = versions.map((version) => valueOf(history, version))
  const isProof = ({ externalReads, externalWrites, status }: Transaction) =>
    status === "ok" && (externalReads.some(isConcerned) || externalWrites.some(isConcerned))
  return {
    anomaly: "cyclic-versions",
    size: versions.length,
    record: { key, scc: values, sources },
    explain: () =>
      found({ kind: "cyclic-versions", key, values, sources }, entries(history.transactions.filter(isProof)))
  }
}

/** Records that a version precedes another version of the same key. */
type Link = (version: number, successor: number) => void

const afterInitial = (
  { initial, transactions, versions }: TransactionHistory,
  { reads, writes }: Accesses,
  link: Link
): void => {
  const linked = new Uint8Array(versions.size)
  for (const transaction of transactions) {
    for (const accesses of transaction.status === "fail" ? [] : [writes(transaction), reads(transaction)]) {
      for (const { key, value, version } of accesses) {
        if (value !== initial && linked[version] === 0) {
          linked[version] = 1
          link(versions.add(key, initial), version)
        }
      }
    }
  }
}

/** Orders the version that a committed transaction read of a key before the one that it wrote there. */
export const writesFollowReads = ({ transactions, initial }: TransactionHistory, link: Link): void => {
  for (const { status, externalReads, externalWrites } of transactions) {
    for (const { key, value, version } of status === "ok" ? externalReads : []) {
      const successor = externalWrites.find((write) => write.key === key)
      if (value !== initial && successor !== undefined) {
        link(version, successor.version)
      }
    }
  }
}

// Orders all versions that a committed transaction wrote to a key, and each version that it read there before the next
// one that it wrote.
const innerWriteOrder = ({ transactions, initial }: TransactionHistory, link: Link): void => {
  for (const { isExternal, microOperations, status } of transactions) {
    // For external accesses `writesFollowReads` has done this already.
    if (status !== "ok" || isExternal) {
      continue
    }
    // The versions known since the last write. Earlier ones follow by transitivity.
    const known = new Map<number, Set<number>>()
    for (const { kind, key, value, version } of microOperations) {
      const versions = getOrInsert(known, key, () => new Set())
      if (kind === "w") {
        for (const earlier of versions) {
          if (earlier !== version) {
            link(earlier, version)
          }
        }
        versions.clear()
      }
      if (value !== initial) {
        versions.add(version)
      }
    }
  }
}

// If one transaction precedes another, the last version it knew of a key precedes the first version the other knew.
const accessOrder = (history: TransactionHistory, order: Order, link: Link): void => {
  const byKey = new Map<number, Array<Spanning & { readonly first: number; readonly last: number }>>()
  for (const { completion, externalReads, externalWrites, invocation, status } of history.transactions) {
    for (const key of new Set(status === "fail" ? [] : [...externalReads, ...externalWrites].map(({ key }) => key))) {
      const read = externalReads.find((access) => access.key === key)
      const last = externalWrites.find((access) => access.key === key) ?? read!
      // Elle ignores a null that was read before a write.
      const first = read === undefined || read.value === history.initial ? last : read
      append(byKey, key, { status, invocation, completion, first: first.version, last: last.version })
    }
  }
  for (const ofKey of byKey.values()) {
    for (const [{ last }, { first }] of order(ofKey)) {
      if (last !== first) {
        link(last, first)
      }
    }
  }
}

/** The transaction that wrote each version, if any did. */
export type Writers = ReadonlyArray<Transaction | undefined>

/** The last transaction that wrote each version, of those with one of these outcomes. */
export const lastWriters = (
  { transactions, versions }: TransactionHistory,
  outcomes: ReadonlyArray<Transaction["status"]>,
  { writes }: Accesses = allAccesses
): Writers => {
  const writers = Array.from({ length: versions.size }, (): Transaction | undefined => undefined)
  for (const transaction of transactions) {
    for (const { version } of outcomes.includes(transaction.status) ? writes(transaction) : []) {
      writers[version] = transaction
    }
  }
  return writers
}

/** The committed writers of all versions, and the versions that have several. */
export const writersOf = (history: TransactionHistory, accesses: Accesses = externalAccesses): WritersOf =>
  writersBy(history)(accesses)

interface WritersOf {
  readonly writers: Writers
  readonly ambiguous: ReadonlyArray<AmbiguousVersion>
}

const writersBy = Function.memoize((history: TransactionHistory) =>
  Function.memoize(({ writes }: Accesses) =>
    firstWriters(history, (transaction) => (transaction.status === "ok" ? writes(transaction) : []))
  )
)

/** An element that clients appended twice to a key. A read of it does not tell which transaction it saw. */
export const duplicateAppend = (history: TransactionHistory): AmbiguousVersion | undefined =>
  firstWriters(history, ({ requested }) => requested.filter(({ kind }) => kind === "w")).ambiguous[0]

const firstWriters = ({ transactions, versions }: TransactionHistory, writes: Accesses["writes"]): WritersOf => {
  const writers = Array.from({ length: versions.size }, (): Transaction | undefined => undefined)
  const ambiguous: Array<AmbiguousVersion> = []
  for (const transaction of transactions) {
    for (const { version } of writes(transaction)) {
      const other = writers[version]
      if (other === undefined) {
        writers[version] = transaction
      } else {
        ambiguous.push({ version, writers: [other, transaction] })
      }
    }
  }
  return { writers, ambiguous }
}

/** The indexes of the committed transactions that read each version from others. */
export const readersOf = (history: TransactionHistory, accesses: Accesses = externalAccesses): Groups =>
  readersBy(history)(accesses)

const readersBy = Function.memoize(({ transactions, versions }: TransactionHistory) =>
  Function.memoize(({ reads }: Accesses): Groups => {
    const read = new IntList()
    const readers = new IntList()
    for (const transaction of transactions) {
      for (const { version } of reads(transaction)) {
        read.push(version)
        readers.push(transaction.index)
      }
    }
    return new Groups(versions.size, read, readers)
  })
)

/** A version that two committed transactions wrote. A read of it does not tell which of them it saw. */
export interface AmbiguousVersion {
  readonly version: number
  readonly writers: readonly [Transaction, Transaction]
}

/**
 * - `versions`: the elements of the longest list that was read of each key.
 * - `incompatible`: for each key that has them, two reads neither of which is a prefix of the other.
 */
export interface ListOrder {
  readonly versions: ReadonlyMap<number, ReadonlyArray<number>>
  readonly incompatible: ReadonlyArray<readonly [shorter: ListRead, longer: ListRead]>
}

/**
 * The order of the elements of each list. Lists only grow at the end, so the longest one that was read contains all
 * others.
 */
export const listOrder = (history: TransactionHistory): ListOrder => {
  const longest = new Map<number, ReadonlyArray<number>>()
  for (const { elements, read, reader } of listReads(history)) {
    if (reader.status === "ok" && elements.length >= (longest.get(read.key)?.length ?? 1)) {
      longest.set(read.key, elements)
    }
  }
  const disputed = new Set<number>()
  for (const { elements, read, reader } of listReads(history)) {
    if (reader.status === "ok" && !beginsWith(longest.get(read.key) ?? [], elements)) {
      disputed.add(read.key)
    }
  }
  return {
    versions: new Map(Array.from(longest, ([key, elements]) => [key, [...new Set(elements)]])),
    incompatible: disputed.size === 0 ? [] : incompatibleReads(history, disputed)
  }
}

/** Two reads of each of the given keys that contradict each other. */
const incompatibleReads = (history: TransactionHistory, keys: ReadonlySet<number>): ListOrder["incompatible"] => {
  const ofKeys = Array.from(listReads(history)).filter(
    ({ elements, read, reader }) => keys.has(read.key) && reader.status === "ok" && elements.length > 0
  )
  return Array.from(Map.groupBy(ofKeys, ({ read }) => read.key).values(), (reads) => {
    const byLength = reads.toSorted((left, right) => left.elements.length - right.elements.length)
    const index = byLength.findIndex((read, at) => at > 0 && !beginsWith(read.elements, byLength[at - 1]!.elements))
    return [byLength[index - 1]!, byLength[index]!]
  })
}

/**
 * A graph that leads from each version to the next, and from the last one that was read to all appends that never were,
 * whose order is unknown.
 */
export const versionGraph = (history: TransactionHistory, { versions }: ListOrder): Digraph.Digraph => {
  const edges = new Digraph.EdgeList()
  const seen = new Set<number>()
  const empty = (key: number) => history.versions.add(key, history.initial)
  for (const [key, ofKey] of versions) {
    for (const [index, version] of ofKey.entries()) {
      seen.add(version)
      edges.add(ofKey[index - 1] ?? empty(key), version)
    }
  }
  for (const { microOperations, status } of history.transactions) {
    for (const { key, kind, version } of status === "fail" ? [] : microOperations) {
      if (kind === "w" && !seen.has(version)) {
        edges.add(versions.get(key)?.at(-1) ?? empty(key), version)
      }
    }
  }
  return Digraph.make(history.versions.size, edges)
}

/** A list that was read, with its elements as versions. */
export interface ListRead {
  readonly reader: Transaction
  readonly read: MicroOperation
  readonly elements: ReadonlyArray<number>
}

/** All reads of lists by transactions that were not aborted. There can be millions, so they are created one by one. */
export function* listReads({ transactions }: TransactionHistory): Generator<ListRead> {
  for (const reader of transactions) {
    for (const read of reader.status === "fail" ? [] : reader.microOperations) {
      if (read.elements !== undefined) {
        yield { reader, read, elements: read.elements }
      }
    }
  }
}

const beginsWith = (longer: ReadonlyArray<number>, shorter: ReadonlyArray<number>): boolean =>
  shorter.every((element, index) => longer[index] === element)
