/**
 * Versions: the order in which the values of each key were written, as far as it can be inferred, and their writers.
 *
 * Registers do not reveal their past. For each key, version v precedes version w if
 *
 * - v is null and w was read or written, since every key begins as null;
 * - a committed transaction read v and wrote w: writes follow reads;
 * - a transaction whose last known version was v precedes one whose first known version was w. This holds in the order
 *   of each client if every key is known to be sequentially consistent, and in real time if every key is known to be
 *   linearizable. Maelstrom assumes neither.
 *
 * These sources are added one at a time. If a source makes the order of a key cyclic, it is left out and the cycle
 * is reported as `cyclic-versions`. Versions that no source orders remain unordered. This can hide anomalies but
 * never invents any.
 *
 * Lists only grow at the end, so each list that was read contains all versions before it.
 */
import { Function } from "effect"
import { Groups, IntList } from "../../data/IntList.ts"
import { append } from "../../data/MultiMap.ts"
import { found } from "../findings/Finding.ts"
import * as Digraph from "./Digraph.ts"
import { EdgeList } from "./Digraph.ts"
import { type AnomalyCase, entries, valueOf, versionRecord } from "./Explanation.ts"
import {
  type Accesses,
  allAccesses,
  earlier,
  externalAccesses,
  isWrite,
  type MicroOperation,
  type Order,
  precedence,
  type Spanning,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"

/**
 * The sources of the order of versions. Maelstrom uses external accesses only.
 *
 * - `accesses`: the reads and writes that count.
 * - `sequentialKeys`: each key is sequentially consistent, so a process never sees an older version again.
 * - `linearizableKeys`: each key is linearizable, so it never returns to an older version in real time.
 */
export interface VersionOrderOptions {
  readonly accesses: Accesses
  readonly sequentialKeys?: boolean
  readonly linearizableKeys?: boolean
}

/**
 * Infers the order of versions, adding one source at a time, as Elle does. The `graph` has edges from a version to some
 * or all later versions of its key. `cyclic` has the cycles that had to be left out. `witnessOf` explains an edge.
 */
export const versionOrder = (history: TransactionHistory, options: VersionOrderOptions) => {
  const { accesses, linearizableKeys, sequentialKeys } = options
  const all: ReadonlyArray<readonly [name: string, used: boolean | undefined, infer: (edges: EdgeList) => void]> = [
    ["initial-state", true, (edges) => afterInitial(history, accesses, edges)],
    ["wfr-keys", true, (edges) => writesFollowReads(history, edges)],
    ["write-order", accesses === allAccesses, (edges) => innerWriteOrder(history, edges)],
    ["sequential-keys", sequentialKeys, (edges) => accessOrder(history, precedence.process, edges)],
    ["linearizable-keys", linearizableKeys, (edges) => accessOrder(history, precedence.realtime, edges)]
  ]
  const used = all.filter(([, isUsed]) => isUsed === true)
  const graphOf = (sources: typeof all): Digraph.Digraph => {
    const edges = new EdgeList()
    sources.forEach(([, , infer]) => infer(edges))
    return Digraph.make(history.versions.size, edges)
  }
  // The sources nearly always agree.
  const whole = graphOf(used)
  if (Digraph.cyclicComponents(whole).length === 0) {
    return { graph: whole, cyclic: [], witnessOf: registerWitnesses(history, used) }
  }
  let trusted: typeof all = []
  let cyclic: ReadonlyArray<AnomalyCase> = []
  for (const source of used) {
    const combined = [...trusted, source]
    const cycles = Digraph.cyclicComponents(graphOf(combined))
    if (cycles.length === 0) {
      trusted = combined
    }
    const sources = combined.map(([name]) => name)
    cyclic = cyclic.concat(cycles.map((versions) => cyclicVersionsCase(history, versions, sources)))
  }
  return { graph: graphOf(trusted), cyclic, witnessOf: registerWitnesses(history, trusted) }
}

/** The transactions that show that one version of a key came before another, see `Facts.Witness`. */
export type Witness =
  | { readonly reader: Transaction; readonly hasNext: boolean }
  | { readonly earlier: Transaction; readonly later: Transaction; readonly order: "process" | "realtime" }

/** Undefined if the order needs no witness: the version is the initial one, or the writer of `next` had seen it. */
export type WitnessOf = (version: number, next: number) => Witness | undefined

const registerWitnesses =
  (history: TransactionHistory, sources: ReadonlyArray<readonly [name: string, ...unknown[]]>): WitnessOf =>
  (version, next) => {
    const follows = (write: MicroOperation) =>
      isWrite(write) && write.version === next && earlier(write).some((access) => access.version === version)
    if (
      history.versions.second(version) === history.initial ||
      history.committed.some(({ microOperations }) => microOperations.some(follows))
    ) {
      return undefined
    }
    const spans = spansByKey(history).get(history.versions.first(version)) ?? []
    const orders = [
      ["process", "sequential-keys"],
      ["realtime", "linearizable-keys"]
    ] as const
    return orders
      .filter(([, source]) => sources.some(([name]) => name === source))
      .flatMap(([order]) =>
        [...precedence[order](spans)]
          .filter(([{ last }, { first }]) => last === version && first === next)
          .map(([one, other]) => ({ earlier: one.transaction, later: other.transaction, order }))
      )[0]
  }

/** The first read of a list that has both elements in this order, or else the first that ends with `version`. */
export const listWitness = ({ reads }: TransactionHistory, version: number, next: number) => {
  const having = reads.filter(({ elements }) => elements!.includes(version))
  const both = having.find(({ elements }) => elements!.indexOf(next) > elements!.indexOf(version))
  const read = both ?? having.find(({ elements }) => !elements!.includes(next))
  return read && { reader: read.transaction, hasNext: both !== undefined }
}

const cyclicVersionsCase = (
  history: TransactionHistory,
  versions: ReadonlyArray<number>,
  sources: ReadonlyArray<string>
): AnomalyCase => {
  const isConcerned = ({ isExternal, version }: MicroOperation) => isExternal && versions.includes(version)
  const { key } = versionRecord(history, versions[0]!)
  const values = versions.map((version) => valueOf(history, version))
  const isProof = ({ microOperations }: Transaction) => microOperations.some(isConcerned)
  return {
    anomaly: "cyclic-versions",
    size: versions.length,
    record: { key, scc: values, sources },
    explain: () => found({ kind: "cyclic-versions", key, values, sources }, entries(history.committed.filter(isProof)))
  }
}

const afterInitial = (history: TransactionHistory, accesses: Accesses, edges: EdgeList): void => {
  const { initial, transactions, versions } = history
  for (const transaction of transactions.filter(({ status }) => status !== "fail")) {
    for (const { key, value, version } of [...accesses.writes(transaction), ...accesses.reads(transaction)]) {
      if (value !== initial) {
        edges.add(versions.add(key, initial), version)
      }
    }
  }
}

/** Orders the version that a committed transaction read from a key before the version that it wrote to the key. */
export const writesFollowReads = ({ reads, initial }: TransactionHistory, edges: EdgeList): void => {
  for (const { isExternal, key, transaction, value, version } of reads) {
    const successor = transaction.externalWrites.find((write) => write.key === key)
    if (isExternal && value !== initial && successor !== undefined) {
      edges.add(version, successor.version)
    }
  }
}

// Orders each write of a committed transaction after its previous write to the key, and after its reads since then.
const innerWriteOrder = ({ committed, initial }: TransactionHistory, edges: EdgeList): void => {
  for (const { microOperations, requested } of committed) {
    // `writesFollowReads` covers the transactions that have only external accesses.
    const isCovered = [...requested, ...microOperations].every(({ isExternal }) => isExternal)
    for (const write of isCovered ? [] : microOperations.filter(isWrite)) {
      for (const { kind, value, version } of earlier(write)) {
        if (value !== initial && version !== write.version) {
          edges.add(version, write.version)
        }
        if (kind === "w") {
          break
        }
      }
    }
  }
}

// If one transaction precedes another, its last version of a key precedes the other transaction's first version.
const accessOrder = (history: TransactionHistory, order: Order, edges: EdgeList): void => {
  for (const ofKey of spansByKey(history).values()) {
    for (const [{ last }, { first }] of order(ofKey)) {
      if (last !== first) {
        edges.add(last, first)
      }
    }
  }
}

/** For each key the transactions that accessed it, with the first and the last version that they knew. */
const spansByKey = (history: TransactionHistory) => {
  const byKey = new Map<number, Array<Spanning & { transaction: Transaction; first: number; last: number }>>()
  for (const transaction of history.transactions) {
    const { completion, externalReads, externalWrites, invocation, status } = transaction
    for (const key of new Set(status === "fail" ? [] : [...externalReads, ...externalWrites].map(({ key }) => key))) {
      const read = externalReads.find((access) => access.key === key)
      const last = externalWrites.find((access) => access.key === key) ?? read!
      // Elle ignores a null that was read before a write.
      const first = read === undefined || read.value === history.initial ? last : read
      append(byKey, key, { status, invocation, completion, transaction, first: first.version, last: last.version })
    }
  }
  return byKey
}

/** The transaction that wrote each version, if there is one. */
export type Writers = ReadonlyArray<Transaction | undefined>

/** A version that two transactions wrote. A read of the version does not reveal which transaction it saw. */
export interface AmbiguousVersion {
  readonly version: number
  readonly writers: readonly [Transaction, Transaction]
}

/** The first writer of each version among the given transactions, and the versions that have several writers. */
const firstWriters = (
  { versions }: TransactionHistory,
  transactions: ReadonlyArray<Transaction>,
  writes: Accesses["writes"]
): { readonly writers: Writers; readonly ambiguous: ReadonlyArray<AmbiguousVersion> } => {
  const writers = Array<Transaction | undefined>(versions.size).fill(undefined)
  const ambiguous: Array<AmbiguousVersion> = []
  for (const transaction of transactions) {
    for (const { version } of writes(transaction)) {
      if (writers[version] !== undefined) {
        ambiguous.push({ version, writers: [writers[version], transaction] })
      }
      writers[version] ??= transaction
    }
  }
  return { writers, ambiguous }
}

/** The committed writers. Many checks need them, so they are memoized. */
export const writersOf = (history: TransactionHistory, accesses = externalAccesses) => writersBy(history)(accesses)

const writersBy = Function.memoize((history: TransactionHistory) =>
  Function.memoize(({ writes }: Accesses) => firstWriters(history, history.committed, writes))
)

/** The writers according to the requests, regardless of the replies. */
export const requestedWriters = (history: TransactionHistory, transactions = history.transactions) =>
  firstWriters(history, transactions, ({ requested }) => requested.filter(isWrite))

/** The last writer of each version among the transactions with one of these outcomes. */
export const lastWriters = (
  history: TransactionHistory,
  outcomes: ReadonlyArray<Transaction["status"]>,
  { writes }: Pick<Accesses, "writes"> = allAccesses
): Writers => {
  const writers = Array<Transaction | undefined>(history.versions.size).fill(undefined)
  for (const transaction of history.transactions) {
    for (const { version } of outcomes.includes(transaction.status) ? writes(transaction) : []) {
      writers[version] = transaction
    }
  }
  return writers
}

/** The indexes of the committed transactions that read each version from another transaction. */
export const readersOf = (history: TransactionHistory, { reads }: Accesses = externalAccesses): Groups => {
  const [versions, readers] = [new IntList(), new IntList()]
  for (const transaction of history.transactions) {
    for (const { version } of reads(transaction)) {
      versions.push(version)
      readers.push(transaction.index)
    }
  }
  return new Groups(history.versions.size, versions, readers)
}

/**
 * - `versions`: the elements of the longest list that was read of each key.
 * - `incompatible`: two reads neither of which is a prefix of the other, at most one pair for each key.
 */
export interface ListOrder {
  readonly versions: ReadonlyMap<number, ReadonlyArray<number>>
  readonly incompatible: ReadonlyArray<readonly [shorter: MicroOperation, longer: MicroOperation]>
}

/** The order of the elements of each list. Lists only grow at the end, so the longest list contains all others. */
export const listOrder = ({ reads }: TransactionHistory): ListOrder => {
  const longest = new Map<number, ReadonlyArray<number>>()
  const disputed = new Set<number>()
  for (const { elements, key } of reads) {
    if (elements !== undefined && elements.length > 0) {
      const known = longest.get(key) ?? elements
      const [shorter, longer] = known.length > elements.length ? [elements, known] : [known, elements]
      longest.set(key, longer)
      if (!isPrefix(shorter, longer)) {
        disputed.add(key)
      }
    }
  }
  const ofDisputed = Map.groupBy(
    reads.filter(({ elements, key }) => disputed.has(key) && elements!.length > 0),
    ({ key }) => key
  )
  return {
    versions: new Map(Array.from(longest, ([key, elements]) => [key, [...new Set(elements)]])),
    incompatible: Array.from(ofDisputed.values(), (ofKey) => {
      const sorted = ofKey.toSorted((left, right) => left.elements!.length - right.elements!.length)
      const longer = sorted.findIndex(({ elements }, at) => at > 0 && !isPrefix(sorted[at - 1]!.elements!, elements!))
      return [sorted[longer - 1]!, sorted[longer]!] as const
    })
  }
}

const isPrefix = (shorter: ReadonlyArray<number>, longer: ReadonlyArray<number>): boolean =>
  shorter === longer || shorter.every((element, index) => element === longer[index])

/** Links each version to the next, and the last version that was read to all unread appends, whose order is unknown. */
export const versionGraph = (history: TransactionHistory, { versions }: ListOrder): Digraph.Digraph => {
  const edges = new EdgeList()
  const seen = new Set([...versions.values()].flat())
  const empty = (key: number) => history.versions.add(key, history.initial)
  for (const [key, ofKey] of versions) {
    ofKey.forEach((version, index) => edges.add(ofKey[index - 1] ?? empty(key), version))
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
