/**
 * The `txn-rw-register` workload: transactions of reads and writes over registers, checked against consistency models.
 *
 * After `maelstrom.workload.txn-rw-register`, and Elle's rw-register checker as Maelstrom calls it (Kingsbury, Alvaro,
 * "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020). Writes are unique per key, so a read
 * shows whose write it saw. If a transaction read a key and then wrote it, the written value is taken to follow the
 * value read; and every value follows null. These facts give the dependencies between transactions, and a cycle of
 * dependencies is an anomaly that some consistency models allow and others do not.
 */
import { Effect, Schema } from "effect"
import { Txn } from "../../src/protocol/WorkloadCalls.ts"
import { unansweredFinalReads } from "../checkers/FinalReads.ts"
import type { Anomaly, CheckOptions, Verdict } from "../checkers/Verdict.ts"
import { accepting, anything, listOf, must } from "../world/clients/Replies.ts"
import {
  type AnomalyName,
  type ConsistencyModelName,
  visibilityPromised,
  weakerModels
} from "../checkers/elle/ConsistencyModel.ts"
import * as Elle from "../checkers/elle/Elle.ts"
import { explainInternal, internalInconsistencies } from "../checkers/elle/ReadAnomalies.ts"
import { isProvedStrictlySerializable } from "../checkers/elle/StrictSerializability.ts"
import {
  allAccesses,
  externalAccesses,
  type TransactionHistory,
  transactionHistory
} from "../checkers/elle/Transaction.ts"
import { readersOf, versionOrder, type VersionOrderOptions, writersOf } from "../checkers/elle/Versions.ts"
import { visibilityAnomalies } from "../checkers/elle/Visibility.ts"
import { impossibleOrders, inEveryOrder } from "../checkers/elle/WriteOrders.ts"
import { changedTransactions, dirtyWrites, impossibleReads, unseenOwnWrites } from "../checkers/elle/Warnings.ts"
import type { ClientBinding, History } from "../record/History.ts"
import { divergence } from "../checkers/FinalState.ts"
import { lostWrites } from "../checkers/LostWrites.ts"
import { committed, type Transaction, type TransactionGenerator, transactions } from "./Transactions.ts"
import type { Workload } from "./Workload.ts"

/**
 * The call, with the replies that clients accept: any keys and values. The checker compares the reply with the request.
 */
export const calls = {
  txn: accepting(Txn.txn, {
    txn: listOf(must(Schema.Tuple([Schema.Literals(["r", "w"]), anything, anything]), "a micro-operation"))
  })
}

/** A transaction completes with the reply's micro-operations, in which reads have their values. */
export const workload: Workload<Transaction<"w">, TransactionGenerator<"w">, Elle.Results> = {
  ...transactions("w"),
  name: "txn-rw-register",
  summary: "Transactions that read and write registers, judged by --consistency-models.",
  rpcs: Txn,
  results: Elle.Results,

  check: (history, options) => check(history, options),

  client: (connection) => ({
    invoke: ({ value }) => Effect.map(connection.call(calls.txn, { txn: value }), committed)
  })
}

/**
 * Checks whether the transactions satisfy the consistency models. `isProved` decides whether a history needs no search
 * for anomalies.
 *
 * If two committed transactions wrote the same value and a transaction read it, Elle cannot decide. The validity is
 * then `"unknown"`, so the history is not valid.
 */
export const check = (
  history: History,
  options: Omit<CheckOptions, "availability">,
  isProved: (history: TransactionHistory) => boolean = isProvedStrictlySerializable
): Verdict<Elle.Results> => {
  const transactions = transactionHistory(history)
  const ofChangedKeys = Elle.ofChangedKeyTypes(transactions)
  if (ofChangedKeys !== undefined) {
    return ofChangedKeys
  }
  const forbidden = Elle.forbiddenBy(options.consistencyModels)
  const inTheEnd = [
    ...divergence(transactions, options),
    // No consistency model covers the final values of the registers.
    ...lostWrites(transactions, options),
    ...unansweredFinalReads(history, options)
  ]
  if (isProved(transactions)) {
    return Elle.flawless(inTheEnd)
  }
  const { ambiguous, writers } = writersOf(transactions)
  const readers = readersOf(transactions)
  const unclear = ambiguous.find(({ version }) => readers.of(version).length > 0)
  const overlooked = [...warnings(transactions, forbidden, options), ...inTheEnd]
  if (unclear !== undefined) {
    return Elle.undecided(transactions, unclear, overlooked)
  }
  const isConnected = writers.some((writer, version) => writer !== undefined && readers.of(version).length > 0)
  if (isConnected && isFlawless(transactions, forbidden, options.consistencyModels)) {
    return Elle.flawless([...overlooked, ...impossibleOrders(transactions, forbidden)])
  }
  const promised = visibilityPromised(options.consistencyModels)
  const judgement = casesOf(transactions, forbidden, { accesses: externalAccesses }, promised)
  const more =
    judgement.reported.length === 0 ? further(transactions, forbidden, options.consistencyModels, overlooked) : []
  // An empty graph only lacks the dependencies that Elle infers.
  const isFound = judgement.reported.some(([type]) => type !== "empty-transaction-graph")
  const orders = isFound ? [] : impossibleOrders(transactions, forbidden)
  // The further inferences explain a violation better, but only the search of all orders proves it.
  const proved = orders.some(({ finding }) => finding?.isInEveryOrder) ? more.map(inEveryOrder) : more
  return withCauses(Elle.verdict(judgement, [...overlooked, ...(more.length > 0 ? proved : orders)]))
}

/**
 * A read of a later write can make versions cyclic, or make a transaction depend on itself. That read is the best
 * explanation, so it is reported first.
 */
const withCauses = (verdict: Verdict<Elle.Results>): Verdict<Elle.Results> => {
  if (!verdict.anomalies.some(isConsequence)) {
    return verdict
  }
  return {
    ...verdict,
    anomalies: [...verdict.warnings.filter(isCause), ...verdict.anomalies],
    warnings: verdict.warnings.filter((warning) => !isCause(warning))
  }
}

const isConsequence = ({ name, operations }: Anomaly): boolean =>
  name === "cyclic-versions" || (name === "G1c" && operations.length === 1)

const isCause = ({ name }: Anomaly): boolean => name === "future-read"

const casesOf = (
  history: TransactionHistory,
  forbidden: ReadonlySet<AnomalyName>,
  options: VersionOrderOptions,
  visibility: ReadonlySet<AnomalyName>
): Elle.Judgement => {
  const { accesses } = options
  const { cyclic, graph: versions, witnessOf } = versionOrder(history, options)
  const { writers } = writersOf(history, accesses)
  const order = Elle.additionalOrder(forbidden)
  const cases = [
    ...Elle.anomaliesOf({ history, accesses, versions, witnessOf, writers, order }, cyclic),
    ...visibilityAnomalies(history, visibility)
  ]
  return Elle.judge(cases, forbidden)
}

/**
 * Whether there is no anomaly even with all inferences. They include Maelstrom's inferences if each value has a
 * single writer. So most histories are searched only once.
 */
const isFlawless = (
  history: TransactionHistory,
  forbidden: ReadonlySet<AnomalyName>,
  models: ReadonlyArray<ConsistencyModelName>
): boolean => {
  if (writersOf(history, allAccesses).ambiguous.length > 0) {
    return false
  }
  const { byAnomaly, reported } = casesOf(history, forbidden, inferringAll(models), forbidden)
  return reported.length === 0 && !byAnomaly.has("cyclic-versions")
}

/** The additional anomalies found with all inferences, of types that are not reported yet. */
const further = (
  history: TransactionHistory,
  forbidden: ReadonlySet<AnomalyName>,
  models: ReadonlyArray<ConsistencyModelName>,
  overlooked: ReadonlyArray<Anomaly>
): ReadonlyArray<Anomaly> => {
  const known = new Set(overlooked.map(({ name }) => name))
  const promised = visibilityPromised(models)
  // Reuses the same set if possible, since its anomalies are memoized.
  const visibility =
    promised.size === 0 ? forbidden : new Set([...forbidden].filter((anomaly) => !promised.has(anomaly)))
  // A transaction that contradicts itself reveals no order of versions.
  return known.has("internal")
    ? []
    : casesOf(history, forbidden, inferringAll(models), visibility)
        .reported.flatMap(([, ofType]) => Elle.explained(ofType).map(withUsualName))
        .filter(({ name }) => !known.has(name))
}

/**
 * Infers the order of versions from everything that a transaction reads and writes. It also uses the order of
 * transactions if the models promise it: snapshots that respect the order of a session, or real time, show the versions
 * of each key in that order.
 */
const inferringAll = (models: ReadonlyArray<ConsistencyModelName>): VersionOrderOptions => {
  const promised = weakerModels(models)
  return {
    accesses: allAccesses,
    sequentialKeys: promised.has("strong-session-snapshot-isolation"),
    linearizableKeys: promised.has("strong-snapshot-isolation")
  }
}

// A cycle of overwritten writes only is a G0 (Adya), though Elle prefers to explain it by the reads among them.
const withUsualName = (anomaly: Anomaly): Anomaly =>
  anomaly.name === "PL-1-cycle-exists" ? { ...anomaly, name: "G0" } : anomaly

/**
 * Bugs that Maelstrom does not report. `forbidden` are the anomalies that the consistency models forbid; `binding`
 * maps each client to its node.
 *
 * - `internal`: a transaction did not see its own write, whatever the models; or a key that it had read as null had a
 *   value later in the same transaction, though the consistency models forbid it.
 * - `G0`: transactions overwrote each other's writes, as their readers saw.
 */
const warnings = (
  history: TransactionHistory,
  forbidden: ReadonlySet<AnomalyName>,
  binding: ClientBinding
): ReadonlyArray<Anomaly> => [
  ...changedTransactions(history),
  ...impossibleReads(history),
  ...(forbidden.has("internal")
    ? internalInconsistencies(history, { afterInitial: true }).filter(
        ({ previous }) => previous?.value === history.initial
      )
    : unseenOwnWrites(history)
  ).map((found) => explainInternal(history, found)),
  ...(forbidden.has("G0") ? dirtyWrites(history, binding) : [])
]
