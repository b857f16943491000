/**
 * Session guarantees: what a client must see, and in which order, given what it has seen and written before (Terry et
 * al., "Session Guarantees for Weakly Consistent Replicated Data", 1994).
 *
 * Each guarantee implies that certain writes are visible to a later read or write. A read must then return the visible
 * version or a newer one.
 *
 * - `monotonicReads`: a client continues to see what it has read.
 * - `readYourWrites`: a client sees what it has written.
 * - `monotonicWrites`: a client that sees a write also sees what the writer wrote in earlier transactions.
 * - `writesFollowReads`: it also sees what the writer had read before.
 *
 * Except for `readYourWrites` alone, a transaction also continues to see what it has read itself. All four together are
 * causal consistency, and the first three are PRAM.
 *
 * Visibility is traced between reads and writes of single keys. Seeing one write of a transaction does not imply seeing
 * its other writes; `Visibility.ts` covers that.
 *
 * As in Bailis et al., "Highly Available Transactions" (2013), all clients see the versions of a key in the same order.
 * If a version was visible to a read or write of another version, it came first. Three things are contradictions: a
 * version that precedes null, versions that each precede the others and, in causal order, reads that are among their
 * own causes.
 */
import { getOrInsert } from "../collections/MultiMap.ts"
import * as Digraph from "./Digraph.ts"
import type { MicroOperation, Transaction, TransactionHistory } from "./Transaction.ts"

export type Guarantee = "monotonicReads" | "readYourWrites" | "monotonicWrites" | "writesFollowReads"

/** Transactions that contradict what a model promises, and the writes that they missed. */
export interface Contradiction {
  readonly transactions: ReadonlyArray<Transaction>
  readonly misses: ReadonlyArray<{
    /** The transactions that made the version `written` visible: from its writer to the one that missed it. */
    readonly path: ReadonlyArray<Transaction>
    readonly written: number
    /** The last transaction of the path read or wrote this version instead. */
    readonly version: number
    readonly verb: "read" | "wrote"
  }>
}

/** The contradictions between a history and the guarantees. */
export const brokenSessions = (
  history: TransactionHistory,
  guarantees: ReadonlyArray<Guarantee>
): ReadonlyArray<Contradiction> => {
  const { accesses, writers } = accessesOf(history)
  const graph = visibilityGraph(history, accesses, writers, guarantees)
  const successions = possibleSuccessions(history, accesses, writers, graph)
  const ownersOf = (vertices: ReadonlyArray<number>): ReadonlyArray<Transaction> => [
    ...new Set(vertices.flatMap((vertex) => accesses[vertex]?.transaction ?? []))
  ]
  const broken = (cycle: ReadonlyArray<Candidate>): Contradiction => {
    const misses: Contradiction["misses"] = cycle.map(({ after, before }) => ({
      path: ownersOf(Digraph.shortestPath(graph, before.vertex, after.vertex)),
      written: before.operation.version,
      version: after.operation.version,
      verb: after.operation.kind === "r" ? "read" : "wrote"
    }))
    return { transactions: misses.flatMap(({ path }) => path), misses }
  }
  const toNull = new Map(
    successions
      .filter(({ after }) => after.operation.value === history.initial)
      .map((candidate) => [candidate.after.operation.key, candidate])
  )
  const ownCauses = guarantees.includes("writesFollowReads") ? Digraph.cyclicComponents(graph) : []
  return [
    ...[...toNull.values()].map((candidate) => broken([candidate])),
    ...cyclesOfVersions(successions).map(broken),
    ...ownCauses.map((vertices) => ({ transactions: ownersOf(vertices), misses: [] }))
  ]
}

/** A read or write. Its vertex in the graph is its index. */
interface Access {
  readonly vertex: number
  readonly transaction: Transaction
  readonly operation: MicroOperation
}

/** The write `before` (the target) may be visible to `after` (the source). */
interface Candidate extends Digraph.Edge {
  readonly before: Access
  readonly after: Access
}

/**
 * All reads and writes, and the vertex of the write of each version, or -1.
 *
 * Only the writes are known of a transaction that never ended. Failed transactions are ignored, and a read of an own
 * write reveals nothing.
 */
const accessesOf = ({ transactions, versions }: TransactionHistory) => {
  const accesses: Array<Access> = []
  const writers = new Int32Array(versions.size).fill(-1)
  for (const transaction of transactions) {
    const own = new Set<number>()
    for (const operation of transaction.status === "fail" ? [] : transaction.microOperations) {
      const vertex = accesses.length
      if (operation.kind === "w") {
        own.add(operation.key)
        writers[operation.version] = vertex
      }
      if (operation.kind === "w" || (transaction.status === "ok" && !own.has(operation.key))) {
        accesses.push({ vertex, transaction, operation })
      }
    }
  }
  return { accesses, writers }
}

/** A graph in which every path leads from a write to something it is visible to. */
const visibilityGraph = (
  { transactions }: TransactionHistory,
  accesses: ReadonlyArray<Access>,
  writers: Int32Array,
  guarantees: ReadonlyArray<Guarantee>
): Digraph.Digraph => {
  const edges = new Digraph.EdgeList()
  const connect = (source: number, target: number, used = true) => {
    if (used) {
      edges.add(source, target)
    }
  }
  const readYourWrites = guarantees.includes("readYourWrites")
  const monotonicReads = guarantees.includes("monotonicReads")
  const monotonicWrites = guarantees.includes("monotonicWrites")
  const writesFollowReads = guarantees.includes("writesFollowReads")
  const goesOn = monotonicReads || monotonicWrites || writesFollowReads
  const sessions = new Map<Transaction["invocation"]["process"], number>()
  let size = accesses.length
  let next = 0
  for (const transaction of transactions) {
    // Two vertices stand for what the session sees and for what its writes bring along, before and after the
    // transaction.
    const seen = sessions.get(transaction.invocation.process) ?? size
    const brought = seen + 1
    size = Math.max(size, seen + 2)
    const [seenNext, broughtNext] = [size, size + 1]
    connect(seen, seenNext)
    connect(brought, broughtNext)
    let latestRead: number | undefined
    for (; accesses[next]?.transaction === transaction; next++) {
      const { operation, vertex } = accesses[next]!
      if (operation.kind === "w") {
        connect(brought, vertex)
        connect(latestRead ?? brought, vertex, writesFollowReads)
        connect(vertex, seenNext, readYourWrites)
        connect(vertex, broughtNext, monotonicWrites)
      } else {
        const writer = writers[operation.version]!
        connect(writer === -1 ? seen : writer, vertex)
        connect(seen, vertex)
        connect(latestRead ?? seen, vertex, goesOn)
        connect(vertex, seenNext, monotonicReads)
        connect(vertex, broughtNext, writesFollowReads)
        latestRead = vertex
      }
    }
    sessions.set(transaction.invocation.process, seenNext)
    size += 2
  }
  return Digraph.make(size, edges)
}

/** The successions that can be in a cycle of versions, and those to null. */
const possibleSuccessions = (
  { initial }: TransactionHistory,
  accesses: ReadonlyArray<Access>,
  writers: Int32Array,
  graph: Digraph.Digraph
): ReadonlyArray<Candidate> => {
  // It is expensive to determine visibility. Steps forward, to a version that was written later, matter only near steps
  // back.
  const placeOf = ({ operation }: Access) => Math.max(0, writers[operation.version]!)
  const isBack = (before: Access, after: Access) =>
    after.operation.value === initial || placeOf(after) <= placeOf(before)
  const back = Digraph.closingEdges(graph, candidates(accesses, isBack))
  if (back.length === 0) {
    return []
  }
  const steps = back.map(({ after, before }) => ({ source: placeOf(before), target: placeOf(after) }))
  const stretchOf = Digraph.stretches(accesses.length, steps)
  const mayMatter = (before: Access, after: Access) =>
    isBack(before, after) || stretchOf[placeOf(before)] === stretchOf[placeOf(after)]
  return Digraph.closingEdges(graph, candidates(accesses, mayMatter))
}

const candidates = (
  accesses: ReadonlyArray<Access>,
  isNeeded: (before: Access, after: Access) => boolean
): ReadonlyArray<Candidate> =>
  [...Map.groupBy(accesses, ({ operation }) => operation.key).values()].flatMap((ofKey) => {
    const writes = ofKey
      .filter(({ operation }) => operation.kind === "w")
      .toSorted((left, right) => left.transaction.invocation.index - right.transaction.invocation.index)
    const recent = recentWrites(writes, ({ transaction }) => transaction)
    return ofKey.flatMap((after) =>
      recent(after.transaction)
        .filter(
          (before) =>
            before.transaction !== after.transaction &&
            before.operation.version !== after.operation.version &&
            isNeeded(before, after)
        )
        .map((before) => ({ before, after, source: after.vertex, target: before.vertex }))
    )
  })

/** The maximum number of writes of a key to consider for each access. */
const maxWrites = 32

/**
 * Selects the writes of a key that a transaction may have seen: the last ones that began before it ended. Writes must
 * be in the order of their beginnings, and transactions are asked for in the order of their ends.
 */
export const recentWrites = <Write>(writes: ReadonlyArray<Write>, writerOf: (write: Write) => Transaction) => {
  let begun = 0
  return ({ completion }: Transaction): ReadonlyArray<Write> => {
    while (begun < writes.length && writerOf(writes[begun]!).invocation.index < (completion?.index ?? Infinity)) {
      begun++
    }
    return writes.slice(Math.max(0, begun - maxWrites), begun)
  }
}

const cyclesOfVersions = (successions: ReadonlyArray<Candidate>): ReadonlyArray<ReadonlyArray<Candidate>> => {
  const versions = new Map<number, number>()
  const versionOf = ({ operation }: Access) => getOrInsert(versions, operation.version, () => versions.size)
  const steps = successions.map((candidate) => ({
    source: versionOf(candidate.before),
    target: versionOf(candidate.after),
    candidate
  }))
  return Digraph.stepCycles(versions.size, steps).map((cycle) => cycle.map(({ candidate }) => candidate))
}
