/**
 * Visibility: anomalies of atomic visibility, causal consistency and session guarantees. Elle has the names of these
 * models, but searches for none of their anomalies.
 *
 * Atomic visibility means that a transaction which sees one write of another transaction sees all of its writes.
 * `SessionGuarantees.ts` covers the other models.
 */
import { Function } from "effect"
import type { AnomalyName } from "./ConsistencyModel.ts"
import * as Digraph from "./Digraph.ts"
import { among, type AnomalyCase, operation, valueOf, versionOf } from "./Explanation.ts"
import {
  type Access,
  candidates,
  type Contradiction,
  type Miss,
  missOf,
  nullMisses,
  visibleMisses
} from "./MissedWrites.ts"
import { brokenSessions, type Guarantee } from "./SessionGuarantees.ts"
import {
  externalAccesses,
  type MicroOperation,
  ownWriteBefore,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { lastWriters, type Writers } from "./Versions.ts"

/** The cases of the given anomalies that concern visibility, each under its mildest name. */
export const visibilityAnomalies = (
  history: TransactionHistory,
  anomalies: ReadonlySet<AnomalyName>
): ReadonlyArray<AnomalyCase> => casesIn(history)(anomalies)

// The checker judges a history several times with different orders of versions, which make no difference here.
const casesIn = Function.memoize((history: TransactionHistory) =>
  Function.memoize((anomalies: ReadonlySet<AnomalyName>): ReadonlyArray<AnomalyCase> => [
    ...atomicityCases(history, anomalies),
    ...sessionCases(history, anomalies)
  ])
)

const atomicityCases = (
  history: TransactionHistory,
  anomalies: ReadonlySet<AnomalyName>
): ReadonlyArray<AnomalyCase> => {
  const cases = ([anomaly, extent]: (typeof atomicity)[number]) =>
    fracturedReads(history, extent).map((found) => visibilityCase(history, "fractured-read", anomaly, found))
  const chosen = atomicity.filter(([anomaly]) => anomalies.has(anomaly))
  const strongest = chosen.slice(-1).flatMap(cases)
  // A write missed throughout is also missed transitively. `thereafter` considers other reads.
  const milder = chosen.slice(0, -1).filter(([, extent]) => extent === "thereafter" || strongest.length > 0)
  return milder.map(cases).find((found) => found.length > 0) ?? strongest
}

// If a combination of guarantees holds, so does each of them.
const sessionCases = (history: TransactionHistory, anomalies: ReadonlySet<AnomalyName>): ReadonlyArray<AnomalyCase> => {
  const cases = ([anomaly, guarantees]: readonly [AnomalyName, ReadonlyArray<Guarantee>]) =>
    brokenSessions(history, guarantees).map((found) => visibilityCase(history, "broken-session", anomaly, found))
  const [strongest, ...weaker] = together.filter(([anomaly]) => anomalies.has(anomaly))
  const all = strongest && cases(strongest)
  if (all?.length === 0) {
    return []
  }
  const each = single.filter(([anomaly]) => anomalies.has(anomaly)).flatMap(cases)
  return each.length > 0 ? each : (weaker.map(cases).find((found) => found.length > 0) ?? all ?? [])
}

// From mild to strong.
const atomicity = [
  ["observed-transaction-vanishes", "thereafter"],
  ["fractured-read", "throughout"],
  ["causal-cerone-violation", "transitively"]
] as const

const single = [
  ["missing-your-writes", ["readYourWrites"]],
  ["non-monotonic-reads", ["monotonicReads"]],
  ["non-monotonic-writes", ["monotonicWrites"]],
  ["missing-read-write-dependency", ["writesFollowReads"]]
] as const

// From strong to mild.
const together = [
  ["causal-violation", ["readYourWrites", "monotonicReads", "monotonicWrites", "writesFollowReads"]],
  ["PRAM-violation", ["readYourWrites", "monotonicReads", "monotonicWrites"]]
] as const

/** Messages call the transactions T1, T2, … in the order of the history. */
const visibilityCase = (
  history: TransactionHistory,
  kind: "fractured-read" | "broken-session",
  anomaly: AnomalyName,
  { misses, transactions: unordered }: Contradiction
): AnomalyCase => {
  const transactions = [...new Set(unordered)].toSorted((left, right) => left.index - right.index)
  const numberOf = (transaction: Transaction) => transactions.indexOf(transaction) + 1
  const factsOf = ({ miss: { after, before }, path }: Contradiction["misses"][number]) => ({
    ...versionOf(history, after.version),
    reader: numberOf(path.at(-1)!),
    verb: after.kind === "r" ? ("read" as const) : ("wrote" as const),
    writer: numberOf(path[0]!),
    written: valueOf(history, before.version),
    through: path.slice(1, -1).map(numberOf)
  })
  return {
    anomaly,
    size: transactions.length,
    record: { type: anomaly, txns: transactions.map(operation) },
    explain: () => among(transactions, { kind, name: anomaly, misses: misses.map(factsOf) })
  }
}

/**
 * How far atomic visibility extends, as three models define it.
 *
 * - `thereafter` (monotonic atomic view): after a transaction has read a write, it sees all other writes of the same
 *   writer (Bailis et al., "Highly Available Transactions", 2013, where the violation is called "observed transaction
 *   vanishes").
 * - `throughout` (read atomic): none of its external reads misses those writes (Bailis et al., "Scalable Atomic
 *   Visibility with RAMP Transactions", 2014: "fractured reads"; the axiom EXT of Cerone et al., 2015).
 * - `transitively` (causal consistency of Cerone et al., 2015): it also sees the writes that those writers had seen.
 */
type Extent = "thereafter" | "throughout" | "transitively"

/**
 * Finds the reads that do not see transactions as a whole.
 *
 * If a transaction sees T but reads a key that T wrote from U, then U came after T. Together with the order in which
 * transactions read from each other, this must be acyclic, and a transaction that sees T must not read null from that
 * key. These models require nothing else (Biswas, Enea, "On the Complexity of Checking Transactional Consistency",
 * 2019). Sessions are ignored, since the models do not mention them.
 */
const fracturedReads = (history: TransactionHistory, extent: Extent): ReadonlyArray<Contradiction> => {
  // Writes of transactions of unknown outcome may be visible.
  const writers = lastWriters(history, ["ok", "info"], externalAccesses)
  const edges = new Digraph.EdgeList()
  for (const { isExternal, transaction, version } of history.reads) {
    if (isExternal && writers[version] !== undefined && writers[version] !== transaction) {
      edges.add(writers[version].index, transaction.index)
    }
  }
  const graph = Digraph.make(history.transactions.length, edges)
  const misses =
    extent === "thereafter" ? laterMisses(history, writers) : externalMisses(history, writers, graph, extent)
  const at = (index: number) => history.transactions[index]!
  const fractured = (cycle: ReadonlyArray<Step>): Contradiction => {
    const traced = cycle
      .flatMap(({ miss }) => miss ?? [])
      .map((miss) => {
        const between = Digraph.shortestPath(graph, miss.target, miss.source).slice(1, -1)
        return { miss, path: [miss.target, ...between, miss.source].map(at) }
      })
    const transactions = [...cycle.map(({ source }) => at(source)), ...traced.flatMap(({ path }) => path)]
    return { transactions, misses: traced }
  }
  const steps = misses
    .filter(({ after }) => writers[after.version])
    .map((miss) => stepTo(writers[miss.after.version]!.index, miss))
  return [
    ...nullMisses(history, misses).map((miss) => fractured([stepTo(miss.after.vertex, miss)])),
    // A cycle that consists only of reads is a G1c.
    ...Digraph.stepCycles<Step>(graph.size, [...Digraph.edgesOf(graph), ...steps])
      .filter((cycle) => cycle.some(({ miss }) => miss !== undefined))
      .map(fractured)
  ]
}

/** The source transaction preceded the target: the target read from it, or `miss` implies this order. */
interface Step extends Digraph.Edge {
  readonly miss?: Miss
}

const stepTo = (target: number, miss: Miss): Step => ({ source: miss.before.vertex, target, miss })

/** All accesses of a transaction share one vertex, since they become visible together. */
const accessOf = (operation: MicroOperation): Access => ({ vertex: operation.transaction.index, ...operation })

/** Reads that missed a write of a transaction which the reader had already read from. */
const laterMisses = ({ committed }: TransactionHistory, writers: Writers): ReadonlyArray<Miss> => {
  const misses: Array<Miss> = []
  for (const reader of committed) {
    const observed = new Set<Transaction>()
    for (const read of reader.microOperations.filter((each) => each.kind === "r" && !ownWriteBefore(each))) {
      const writer = writers[read.version]
      for (const seen of observed) {
        const write = seen.externalWrites.find(({ key }) => key === read.key)
        if (write !== undefined && seen !== writer) {
          misses.push(missOf(accessOf(write), accessOf(read)))
        }
      }
      if (writer !== undefined && writer !== reader) {
        observed.add(writer)
      }
    }
  }
  return misses
}

/** External reads that missed a write of a transaction which the reader read from, directly or `transitively`. */
const externalMisses = (
  history: TransactionHistory,
  writers: Writers,
  graph: Digraph.Digraph,
  extent: Extent
): ReadonlyArray<Miss> => {
  const writes = history.transactions
    .flatMap(externalAccesses.writes)
    .filter(({ transaction, version }) => writers[version] === transaction)
    .map(accessOf)
  const reads = history.reads.filter(({ isExternal }) => isExternal).map(accessOf)
  const isSeen = (before: Access, after: Access): boolean =>
    after.transaction.externalReads.some(({ version }) => writers[version] === before.transaction)
  return extent === "throughout"
    ? candidates(writes, reads, isSeen)
    : visibleMisses(graph, writes, reads, ({ version }) => writers[version]?.index ?? -1, Digraph.edgesOf(graph))
}
