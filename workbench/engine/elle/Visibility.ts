/**
 * Visibility: anomalies of atomic visibility, causal consistency and session guarantees. Elle has the names of these
 * models, but searches for none of their anomalies.
 *
 * Atomic visibility means that a transaction which sees one write of another sees all of them. `SessionGuarantees.ts`
 * has the rest.
 */
import { Function } from "effect"
import type { AnomalyName } from "./ConsistencyModel.ts"
import * as Digraph from "./Digraph.ts"
import { among, type AnomalyCase, operation, valueOf, versionOf } from "./Explanation.ts"
import { brokenSessions, type Contradiction, type Guarantee, recentWrites } from "./SessionGuarantees.ts"
import { externalAccesses, type Transaction, type TransactionHistory } from "./Transaction.ts"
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
  const factsOf = ({ path, verb, version, written }: Contradiction["misses"][number]) => ({
    ...versionOf(history, version),
    reader: numberOf(path.at(-1)!),
    verb,
    writer: numberOf(path[0]!),
    written: valueOf(history, written),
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
 * - `thereafter` (monotonic atomic view): after a transaction has read a write of another, it sees all writes of that
 *   one (Bailis et al., "Highly Available Transactions", 2013, where the violation is called "observed transaction
 *   vanishes").
 * - `throughout` (read atomic): none of its external reads misses them (Bailis et al., "Scalable Atomic Visibility with
 *   RAMP Transactions", 2014: "fractured reads"; the axiom EXT of Cerone et al., 2015).
 * - `transitively` (causal consistency of Cerone et al., 2015): it does not miss either what those transactions had
 *   seen.
 */
type Extent = "thereafter" | "throughout" | "transitively"

/**
 * Finds the reads that do not see transactions as a whole.
 *
 * If a transaction sees T but reads a key that T wrote from U, then U came after T. Together with the order in which
 * transactions read from each other, this must be acyclic, and a transaction that sees T must not read null there. For
 * these models nothing else is required (Biswas, Enea, "On the Complexity of Checking Transactional Consistency",
 * 2019). Sessions are ignored, since the models do not mention them.
 */
const fracturedReads = (history: TransactionHistory, extent: Extent): ReadonlyArray<Contradiction> => {
  // Writes of transactions of unknown outcome may be visible.
  const writers = lastWriters(history, ["ok", "info"], externalAccesses)
  const graph = readsFrom(history, writers)
  const misses =
    extent === "thereafter" ? laterMisses(history, writers) : externalMisses(history, writers, graph, extent)
  const at = (index: number) => history.transactions[index]!
  const fractured = (cycle: ReadonlyArray<Step>): Contradiction => {
    const missed = cycle
      .flatMap(({ miss }) => miss ?? [])
      .map(({ reader, seen, version, written }) => {
        const between = Digraph.shortestPath(graph, seen.index, reader.index).slice(1, -1)
        return { path: [seen, ...between.map(at), reader], written, version, verb: "read" as const }
      })
    const transactions = [...cycle.map(({ source }) => at(source)), ...missed.flatMap(({ path }) => path)]
    return { transactions, misses: missed }
  }
  const nulls = new Map(
    misses
      .filter(({ version }) => history.versions.second(version) === history.initial)
      .map((miss) => [miss.version, miss])
  )
  return [
    ...[...nulls.values()].map((miss) => fractured([{ source: miss.seen.index, target: miss.reader.index, miss }])),
    // A cycle that consists only of reads is a G1c.
    ...Digraph.stepCycles(graph.size, withReads(graph, stepsOf(misses, writers)))
      .filter((cycle) => cycle.some(({ miss }) => miss !== undefined))
      .map(fractured)
  ]
}

/** `reader` saw a write of the transaction `seen`, but read `version` and not what this one had `written`. */
interface Miss {
  readonly seen: Transaction
  readonly reader: Transaction
  readonly version: number
  readonly written: number
}

/** One transaction preceded another: the other read from it, or `miss` implies it. */
interface Step extends Digraph.Edge {
  readonly miss?: Miss
}

const stepsOf = (misses: ReadonlyArray<Miss>, writers: Writers): ReadonlyArray<Step> =>
  misses.flatMap((miss) => {
    const writer = writers[miss.version]
    return writer === undefined ? [] : [{ source: miss.seen.index, target: writer.index, miss }]
  })

/** A graph with an edge from each transaction to those that read from it. */
const readsFrom = ({ transactions }: TransactionHistory, writers: Writers): Digraph.Digraph => {
  const edges = new Digraph.EdgeList()
  for (const reader of transactions) {
    for (const { version } of reader.externalReads) {
      const writer = writers[version]
      if (writer !== undefined && writer !== reader) {
        edges.add(writer.index, reader.index)
      }
    }
  }
  return Digraph.make(transactions.length, edges)
}

/** The given steps, preceded by the reads that can be in a cycle with them. */
const withReads = (graph: Digraph.Digraph, steps: ReadonlyArray<Step>): ReadonlyArray<Step> => {
  const reads = steps.length === 0 ? [] : Digraph.edgesOf(graph)
  const stretchOf = Digraph.stretches(graph.size, [...reads, ...steps])
  return [...reads.filter(({ source, target }) => stretchOf[source] === stretchOf[target]), ...steps]
}

const laterMisses = ({ transactions }: TransactionHistory, writers: Writers): ReadonlyArray<Miss> => {
  const misses: Array<Miss> = []
  for (const reader of transactions) {
    const own = new Set<number>()
    const observed = new Set<Transaction>()
    for (const { key, kind, version } of reader.status === "ok" ? reader.microOperations : []) {
      if (kind === "w") {
        own.add(key)
      } else if (!own.has(key)) {
        const writer = writers[version]
        for (const seen of observed) {
          const written = seen.externalWrites.find((write) => write.key === key)
          if (written !== undefined && seen !== writer) {
            misses.push({ seen, reader, version, written: written.version })
          }
        }
        if (writer !== undefined && writer !== reader) {
          observed.add(writer)
        }
      }
    }
  }
  return misses
}

const externalMisses = (
  history: TransactionHistory,
  writers: Writers,
  graph: Digraph.Digraph,
  extent: "throughout" | "transitively"
): ReadonlyArray<Miss> => {
  if (extent === "throughout") {
    return candidates(history, writers, ({ reader, seen }) =>
      reader.externalReads.some(({ version }) => writers[version] === seen)
    )
  }
  // It is expensive to determine what a transaction saw. Steps forward matter only near steps back.
  const isBack = ({ seen, version }: Miss) => (writers[version]?.index ?? -1) < seen.index
  const back = Digraph.closingEdges(graph, candidates(history, writers, isBack))
  const stretchOf = Digraph.stretches(graph.size, [...Digraph.edgesOf(graph), ...stepsOf(back, writers)])
  const mayMatter = (miss: Miss) =>
    isBack(miss) || stretchOf[miss.seen.index] === stretchOf[writers[miss.version]!.index]
  return Digraph.closingEdges(graph, candidates(history, writers, mayMatter))
}

/** Reads of keys that other, possibly visible transactions had written as well. */
const candidates = (
  { transactions, versions }: TransactionHistory,
  writers: Writers,
  isNeeded: (miss: Miss) => boolean
): ReadonlyArray<Digraph.Edge & Miss> => {
  const written = writers.flatMap((seen, version) => (seen === undefined ? [] : [{ seen, version }]))
  const byKey = Map.groupBy(
    written.toSorted((left, right) => left.seen.invocation.index - right.seen.invocation.index),
    ({ version }) => versions.first(version)
  )
  const recent = new Map(Array.from(byKey, ([key, ofKey]) => [key, recentWrites(ofKey, ({ seen }) => seen)]))
  const found: Array<Digraph.Edge & Miss> = []
  for (const reader of transactions) {
    for (const { key, version } of reader.externalReads) {
      for (const { seen, version: written } of recent.get(key)?.(reader) ?? []) {
        const miss = { source: reader.index, target: seen.index, seen, reader, version, written }
        if (seen !== reader && written !== version && isNeeded(miss)) {
          found.push(miss)
        }
      }
    }
  }
  return found
}
