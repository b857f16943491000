/**
 * The `txn-list-append` workload: transactions of reads and appends over lists, checked against consistency models.
 *
 * After `maelstrom.workload.txn-list-append` and `elle.list-append`. Elements are unique per key, and a list that was
 * read shows in which order they were appended. So the order of versions is known, which registers mostly leave
 * open. The rest of the check is the same as for registers, see `elle/Elle.ts`.
 */
import { Effect, Schema } from "effect"
import { ListAppend } from "../../src/protocol/WorkloadCalls.ts"
import { unansweredFinalReads } from "../checkers/FinalReads.ts"
import type { Anomaly, CheckOptions, Verdict } from "../checkers/Verdict.ts"
import { accepting, anything, list, listOf, must } from "../world/clients/Replies.ts"
import { visibilityPromised } from "../checkers/elle/ConsistencyModel.ts"
import * as Elle from "../checkers/elle/Elle.ts"
import { among, content, valueOf, versionOf } from "../checkers/elle/Explanation.ts"
import { isProvedStrictlySerializable } from "../checkers/elle/StrictSerializability.ts"
import { listAnomalies } from "../checkers/elle/ReadAnomalies.ts"
import {
  allAccesses,
  ownWriteBefore,
  type MicroOperation,
  transactionHistory,
  type TransactionHistory
} from "../checkers/elle/Transaction.ts"
import { lastWriters, type ListOrder, listOrder, requestedWriters, versionGraph } from "../checkers/elle/Versions.ts"
import { visibilityAnomalies } from "../checkers/elle/Visibility.ts"
import { impossibleOrders } from "../checkers/elle/WriteOrders.ts"
import { changedTransactions, impossibleReads } from "../checkers/elle/Warnings.ts"
import type { History } from "../record/History.ts"
import { divergence } from "../checkers/FinalState.ts"
import { lostAppends } from "../checkers/LostWrites.ts"
import {
  committed,
  type Transaction as ClientTransaction,
  type TransactionGenerator,
  transactions
} from "./Transactions.ts"
import type { Workload } from "./Workload.ts"

/** The call, with the replies that clients accept: any elements, and null for a key without a list. */
const calls = {
  txn: accepting(ListAppend.txn, {
    txn: listOf(
      must(
        Schema.Union([
          Schema.Tuple([Schema.Literal("r"), anything, list]),
          Schema.Tuple([Schema.Literal("append"), anything, anything])
        ]),
        "a micro-operation"
      )
    )
  })
}

/** A transaction completes with the reply's micro-operations, in which reads have their lists. */
export const workload: Workload<ClientTransaction<"append">, TransactionGenerator<"append">, Elle.Results> = {
  ...transactions("append"),
  name: "txn-list-append",
  summary: "Transactions that read lists and append to them, judged by --consistency-models.",
  rpcs: ListAppend,
  results: Elle.Results,

  check: (history, options) => check(history, options),

  client: (connection) => ({
    invoke: ({ value }) => Effect.map(connection.call(calls.txn, { txn: value }), committed)
  })
}

/**
 * Checks whether the transactions satisfy the consistency models. If a test appended an element to a key twice, the
 * validity is `"unknown"`, as in Elle. `isProved` decides whether a history needs no search for anomalies.
 */
export const check = (
  history: History,
  options: CheckOptions,
  isProved: (history: TransactionHistory) => boolean = isProvedStrictlySerializable
): Verdict<Elle.Results> => {
  const transactions = transactionHistory(history, "lists")
  const ofChangedKeys = Elle.ofChangedKeyTypes(transactions)
  if (ofChangedKeys !== undefined) {
    return ofChangedKeys
  }
  const forbidden = Elle.forbiddenBy(options.consistencyModels)
  const inTheEnd = [...divergence(transactions, options), ...unansweredFinalReads(history, options)]
  if (isProved(transactions)) {
    return Elle.flawless(inTheEnd)
  }
  const order = listOrder(transactions)
  const [ambiguous] = requestedWriters(transactions).ambiguous
  // Bugs that Maelstrom does not report.
  const warnings = [
    ...changedTransactions(transactions),
    ...impossibleReads(transactions),
    // An element that was appended twice does not identify its transaction.
    ...(ambiguous === undefined ? tornTransactions(transactions, order) : []),
    ...lostAppends(transactions),
    ...inTheEnd
  ]
  if (ambiguous !== undefined) {
    return Elle.undecided(transactions, ambiguous, warnings)
  }
  const dependencies = {
    history: transactions,
    accesses: allAccesses,
    versions: versionGraph(transactions, order),
    // A transaction of unknown outcome did commit if its element was read.
    writers: lastWriters(transactions, ["ok", "info"]),
    order: Elle.additionalOrder(forbidden)
  }
  const cases = [
    ...listAnomalies(transactions, order),
    ...Elle.anomaliesOf(dependencies, []),
    ...visibilityAnomalies(transactions, visibilityPromised(options.consistencyModels))
  ]
  const judgement = Elle.judge(cases, forbidden)
  const orders = judgement.reported.length > 0 ? [] : impossibleOrders(transactions, forbidden)
  return Elle.verdict(judgement, [...warnings, ...orders])
}

/** Lists in which an append does not follow the previous append of its transaction. Each key has at most one case. */
const tornTransactions = (history: TransactionHistory, { versions }: ListOrder): ReadonlyArray<Anomaly> => {
  const previous = new Map<number, MicroOperation>()
  for (const write of history.transactions.flatMap(allAccesses.writes)) {
    const earlier = ownWriteBefore(write)
    if (earlier !== undefined) {
      previous.set(write.version, earlier)
    }
  }
  return [...versions.values()].flatMap((list) => {
    const seen = new Set<number>()
    const torn = list.find((version) => !seen.add(version).has(previous.get(version)?.version ?? version))
    if (torn === undefined) {
      return []
    }
    const { transaction, version } = previous.get(torn)!
    const read = history.reads.find(({ elements }) => elements!.includes(torn))!
    const facts = { ...versionOf(history, version), next: valueOf(history, torn), read: content(history, read) }
    return among([transaction, read.transaction], { kind: "torn-transaction", ...facts })
  })
}
