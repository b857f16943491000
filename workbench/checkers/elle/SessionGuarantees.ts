/**
 * Session guarantees: the writes that a client must see, given its own earlier reads and writes (Terry et
 * al., "Session Guarantees for Weakly Consistent Replicated Data", 1994).
 *
 * Each guarantee implies that certain writes are visible to a later read or write. A read must then return the visible
 * version or a newer one.
 *
 * - `monotonicReads`: a client continues to see the writes that it has read.
 * - `readYourWrites`: a client sees its own writes.
 * - `monotonicWrites`: a client that sees a write also sees the writes of the writer's earlier transactions.
 * - `writesFollowReads`: that client also sees the writes that the writer had read before.
 *
 * Except for `readYourWrites` alone, a transaction also continues to see its own earlier reads. All four guarantees are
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
import { getOrInsert } from "../../data/MultiMap.ts"
import * as Digraph from "./Digraph.ts"
import { type Access, type Contradiction, type Miss, nullMisses, visibleMisses } from "./MissedWrites.ts"
import { ownWriteBefore, type Transaction, type TransactionHistory } from "./Transaction.ts"

export type Guarantee = "monotonicReads" | "readYourWrites" | "monotonicWrites" | "writesFollowReads"

/** The contradictions between a history and the guarantees. */
export const brokenSessions = (
  history: TransactionHistory,
  guarantees: ReadonlyArray<Guarantee>
): ReadonlyArray<Contradiction> => {
  const { accesses, writers } = accessesOf(history)
  const graph = visibilityGraph(history, accesses, writers, guarantees)
  const writes = accesses.filter(({ kind }) => kind === "w")
  const byKey = [...Map.groupBy(accesses, ({ key }) => key).values()].flat()
  const placeOf = ({ value, version }: Access) => (value === history.initial ? 0 : Math.max(0, writers[version]!))
  const misses = visibleMisses(graph, writes, byKey, placeOf)
  const ownersOf = (vertices: ReadonlyArray<number>): ReadonlyArray<Transaction> => [
    ...new Set(vertices.flatMap((vertex) => accesses[vertex]?.transaction ?? []))
  ]
  const broken = (cycle: ReadonlyArray<Miss>): Contradiction => {
    const traced = cycle.map((miss) => ({
      miss,
      path: ownersOf(Digraph.shortestPath(graph, miss.target, miss.source))
    }))
    return { transactions: traced.flatMap(({ path }) => path), misses: traced }
  }
  const ownCauses = guarantees.includes("writesFollowReads") ? Digraph.cyclicComponents(graph) : []
  return [
    ...nullMisses(history, misses).map((miss) => broken([miss])),
    ...cyclesOfVersions(misses).map(broken),
    ...ownCauses.map((vertices) => ({ transactions: ownersOf(vertices), misses: [] }))
  ]
}

/**
 * All reads and writes, whose vertices are their indexes, and the vertex of the write of each version, or -1.
 *
 * A transaction of unknown outcome has only writes. Failed transactions are ignored, and so are reads after a
 * transaction's own write.
 */
const accessesOf = ({ transactions, versions }: TransactionHistory) => {
  const accesses: Array<Access> = []
  const writers = new Int32Array(versions.size).fill(-1)
  for (const { microOperations, status } of transactions) {
    for (const operation of status === "fail" ? [] : microOperations) {
      if (operation.kind === "w") {
        writers[operation.version] = accesses.length
      }
      if (operation.kind === "w" || (status === "ok" && ownWriteBefore(operation) === undefined)) {
        accesses.push({ vertex: accesses.length, ...operation })
      }
    }
  }
  return { accesses, writers }
}

/** A graph in which every path leads from a write to the accesses that it is visible to. */
const visibilityGraph = (
  { transactions }: TransactionHistory,
  accesses: ReadonlyArray<Access>,
  writers: Int32Array,
  guarantees: ReadonlyArray<Guarantee>
): Digraph.Digraph => {
  const edges = new Digraph.EdgeList()
  const connect = (source: number, target: number, guarantee?: Guarantee): void =>
    edges.add(source, target, guarantee === undefined || guarantees.includes(guarantee) ? 1 : 0)
  const keepsOwnReads = guarantees.some((guarantee) => guarantee !== "readYourWrites")
  const sessions = new Map<Transaction["invocation"]["process"], number>()
  let size = accesses.length
  let next = 0
  for (const transaction of transactions) {
    // Two vertices before and after each transaction collect the writes that the session sees, and that it passes on.
    const seen = sessions.get(transaction.invocation.process) ?? size
    const brought = seen + 1
    size = Math.max(size, seen + 2)
    const [seenNext, broughtNext] = [size, size + 1]
    connect(seen, seenNext)
    connect(brought, broughtNext)
    let latestRead: number | undefined
    for (; accesses[next]?.transaction === transaction; next++) {
      const { kind, version, vertex } = accesses[next]!
      if (kind === "w") {
        connect(brought, vertex)
        connect(latestRead ?? brought, vertex, "writesFollowReads")
        connect(vertex, seenNext, "readYourWrites")
        connect(vertex, broughtNext, "monotonicWrites")
      } else {
        const writer = writers[version]!
        connect(writer === -1 ? seen : writer, vertex)
        connect(seen, vertex)
        connect(keepsOwnReads ? (latestRead ?? seen) : seen, vertex)
        connect(vertex, seenNext, "monotonicReads")
        connect(vertex, broughtNext, "writesFollowReads")
        latestRead = vertex
      }
    }
    sessions.set(transaction.invocation.process, seenNext)
    size += 2
  }
  return Digraph.make(size, edges)
}

const cyclesOfVersions = (misses: ReadonlyArray<Miss>): ReadonlyArray<ReadonlyArray<Miss>> => {
  const vertices = new Map<number, number>()
  const vertexOf = ({ version }: Access) => getOrInsert(vertices, version, () => vertices.size)
  const steps = misses.map((miss) => ({ source: vertexOf(miss.before), target: vertexOf(miss.after), miss }))
  return Digraph.stepCycles(vertices.size, steps).map((cycle) => cycle.map(({ miss }) => miss))
}
