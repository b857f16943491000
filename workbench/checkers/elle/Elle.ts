/**
 * Elle: infers isolation anomalies from what the clients of a transactional system observed.
 *
 * A port of Elle (Kingsbury, Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020,
 * https://arxiv.org/abs/2003.10554), with the options that Maelstrom uses. The reads and writes of transactions partly
 * reveal which transactions depended on which others. Transactions that depend on each other in a cycle were not
 * isolated, and the kinds of dependencies in the cycle determine which consistency models are violated.
 *
 * The files in reading order:
 *
 * 1. `Transaction.ts`: a history becomes a list of transactions. Each consists of reads and writes, and is committed,
 *    aborted or of unknown outcome.
 * 2. `ReadAnomalies.ts`: anomalies that show without any order of transactions, such as an aborted read (G1a), an
 *    intermediate read (G1b) or a lost update.
 * 3. `Versions.ts`: the versions of each key are ordered, as far as that can be inferred. Every value is written at
 *    most once to a key, so a read identifies the write that it saw. A list contains all versions before it.
 * 4. `DependencyGraph.ts`: the order of versions yields dependencies between transactions: a transaction overwrote
 *    (ww), read (wr) or missed (rw) another transaction's write.
 * 5. `Cycles.ts`: cycles in this graph are anomalies: G0 if all dependencies are ww, G1c if there is no rw,
 *    G-single-item with one rw, G-nonadjacent-item with several of which no two are adjacent, G2-item otherwise.
 *    `Digraph.ts` has the graph algorithms, and `CycleProof.ts` collects the operations that prove a cycle.
 * 6. `ConsistencyModel.ts`: which models exist, and which anomalies each of them forbids.
 *
 * This file puts the steps together, and `Explanation.ts` makes findings of anomalies. The checkers of the workloads
 * `txn-rw-register` and `txn-list-append` use them.
 *
 * Elle looks only at external reads and writes: the value that a key had before the transaction wrote it, and the last
 * value that the transaction wrote. Strict judges take all reads and writes into account, which order more versions.
 * The checkers try all accesses first: if they show no anomaly, neither do the external accesses.
 *
 * The other files have no counterpart in Elle:
 *
 * - `Visibility.ts`, `SessionGuarantees.ts` and `MissedWrites.ts`: anomalies of atomic visibility, causal consistency
 *   and session guarantees. Elle only knows the names of these models.
 * - `Warnings.ts`: bugs that Elle accepts and strict judges do not.
 * - `StrictSerializability.ts`: most histories of correct systems have a serial order that explains every read. Finding
 *   it proves that there is no anomaly, and the search for anomalies is skipped.
 */
import { Schema } from "effect"
import * as Verdict from "../Verdict.ts"
import { found } from "../findings/Finding.ts"
import { kind } from "../../data/JsonValue.ts"
import * as JepsenKeys from "../../record/JepsenKeys.ts"
import {
  type AnomalyName,
  boundary,
  type ConsistencyModelName,
  forbiddenAnomalies,
  impossibleModels
} from "./ConsistencyModel.ts"
import { cyclesOf, nameOf } from "./Cycles.ts"
import { type AdditionalOrder, type Dependencies, dependencyGraph } from "./DependencyGraph.ts"
import { type AnomalyCase, among, versionOf } from "./Explanation.ts"
import { abortedReads, inconsistentReads, intermediateReads, lostUpdates } from "./ReadAnomalies.ts"
import type { TransactionHistory } from "./Transaction.ts"
import type { AmbiguousVersion } from "./Versions.ts"
import { changed } from "./Warnings.ts"

/** Finds all anomalies of a history, given its dependencies and the `cyclicVersions` found while ordering versions. */
export const anomaliesOf = (
  dependencies: Dependencies,
  cyclicVersions: ReadonlyArray<AnomalyCase>
): ReadonlyArray<AnomalyCase> => {
  const { history } = dependencies
  const { graph, isEmpty } = dependencyGraph(dependencies)
  return [
    ...abortedReads(history),
    ...intermediateReads(history),
    ...inconsistentReads(history),
    ...lostUpdates(history),
    ...cyclicVersions,
    ...cyclesOf(graph, dependencies),
    ...(isEmpty ? [emptyGraph] : [])
  ]
}

/** The anomaly of a history without any dependency. As in Elle, it leaves the validity unknown. */
const nothingTested: AnomalyName = "empty-transaction-graph"

const emptyGraph: AnomalyCase = {
  anomaly: nothingTested,
  size: 0,
  record: true,
  explain: () => found({ kind: "empty-transaction-graph" })
}

/** The anomalies that the models forbid, and the empty graph. */
export const forbiddenBy = (models: ReadonlyArray<ConsistencyModelName>): ReadonlySet<AnomalyName> =>
  new Set<AnomalyName>([...forbiddenAnomalies(models), nothingTested])

/** The order of transactions that the dependency graph must include to find the given anomalies. */
export const additionalOrder = (forbidden: ReadonlySet<AnomalyName>): AdditionalOrder => {
  const isNeeded = (order: AdditionalOrder) => [...forbidden].some((anomaly) => anomaly.endsWith(`-${order}`))
  return (["realtime", "process"] as const).find(isNeeded) ?? "none"
}

/** All cases by anomaly, and the forbidden anomalies in alphabetical order. */
export interface Judgement {
  readonly byAnomaly: ReadonlyMap<AnomalyName, ReadonlyArray<AnomalyCase>>
  readonly reported: ReadonlyArray<readonly [AnomalyName, ReadonlyArray<AnomalyCase>]>
}

export const judge = (cases: ReadonlyArray<AnomalyCase>, forbidden: ReadonlySet<AnomalyName>): Judgement => {
  const byAnomaly = Map.groupBy(cases, ({ anomaly }) => anomaly)
  const types = [...byAnomaly.keys()].filter((anomaly) => forbidden.has(anomaly)).toSorted()
  // An unnamed cycle adds nothing if a named anomaly rules out the same model.
  const named = types.filter((type) => !type.endsWith("-cycle-exists"))
  const redundant = new Set<AnomalyName>(Array.from(impossibleModels(named), nameOf))
  return {
    byAnomaly,
    reported: types.filter((type) => !redundant.has(type)).map((type) => [type, byAnomaly.get(type)!])
  }
}

/**
 * - `anomalyTypes`: the names of the forbidden anomalies.
 * - `anomalies`: the cases of each anomaly in Elle's form. Cycles have one case for each strongly connected component.
 * - `not`, `alsoNot`: the weakest models that the anomalies rule out, and the models that imply them.
 * - `error`: why there is no verdict. The other fields are absent then.
 */
export const Results = JepsenKeys.struct({
  validity: Verdict.Validity,
  anomalyTypes: Schema.optionalKey(Schema.Array(Schema.String)),
  anomalies: Schema.optionalKey(Schema.Record(Schema.String, Schema.Array(Schema.Unknown))),
  not: Schema.optionalKey(Schema.Array(Schema.String)),
  alsoNot: Schema.optionalKey(Schema.Array(Schema.String)),
  error: Schema.optionalKey(Schema.Unknown)
})
export interface Results extends Schema.Schema.Type<typeof Results> {}

/** The verdict is valid if no forbidden anomaly was found, and unknown if nothing was tested. */
export const verdict = (
  { byAnomaly, reported }: Judgement,
  warnings: ReadonlyArray<Verdict.Anomaly>
): Verdict.Verdict<Results> => {
  if (reported.length === 0) {
    return flawless(warnings)
  }
  const { not, alsoNot } = boundary(byAnomaly.keys())
  return Verdict.make(
    {
      validity: reported.every(([type]) => type === nothingTested) ? "unknown" : false,
      anomalyTypes: reported.map(([type]) => type),
      anomalies: Object.fromEntries(reported.map(([type, ofType]) => [type, ofType.map(({ record }) => record)])),
      not,
      alsoNot
    },
    { anomalies: reported.flatMap(([, ofType]) => explained(ofType)), warnings }
  )
}

/** The verdict on a history without forbidden anomalies. */
export const flawless = (warnings: ReadonlyArray<Verdict.Anomaly>): Verdict.Verdict<Results> =>
  Verdict.make({ validity: true, anomalyTypes: [], anomalies: {} }, { warnings })

/** The verdict if two transactions wrote the same version, so a read of it does not identify its writer. */
export const undecided = (
  history: TransactionHistory,
  { version, writers: [first, second] }: AmbiguousVersion,
  warnings: ReadonlyArray<Verdict.Anomaly>
): Verdict.Verdict<Results> => {
  const anomaly = among([first, second], { kind: "duplicate-write", ...versionOf(history, version) })
  return Verdict.make({ validity: "unknown", error: anomaly.message }, { anomalies: [anomaly], warnings })
}

/**
 * The verdict if a reply has a key of another JSON type than the keys of its request. Elle throws an exception for such
 * a history (`assert-type-sanity`). Here it is invalid, since the reply proves a bug.
 */
export const ofChangedKeyTypes = ({ committed, keys }: TransactionHistory): Verdict.Verdict<Results> | undefined => {
  const types = keys.values.map(kind)
  const anomalies = (new Set(types).size > 1 ? committed : []).flatMap((transaction) => {
    const asked = new Set(transaction.requested.map(({ key }) => types[key]))
    const other = transaction.microOperations.find(({ key }) => asked.size > 0 && !asked.has(types[key]))
    return other === undefined ? [] : changed(transaction, types[other.key])
  })
  return (
    anomalies[0] && Verdict.make({ validity: false, anomalyTypes: [anomalies[0].name], anomalies: {} }, { anomalies })
  )
}

export const explained = (cases: ReadonlyArray<AnomalyCase>): ReadonlyArray<Verdict.Anomaly> =>
  cases
    .toSorted((left, right) => left.size - right.size)
    .slice(0, 1)
    .map(({ explain }) => explain())
