/**
 * Strict serializability, proved by a certificate: a serial order of the transactions that agrees with real time and in
 * which every read returns what it did. No model forbids such a history, so the search for anomalies can be skipped.
 *
 * Finding such an order is NP-complete (Papadimitriou, "The Serializability of Concurrent Database Updates", 1979).
 * This tries only the two that a single node has: the order of the replies, and that of the requests. If neither
 * explains the reads, nothing follows.
 */
import type { Transaction, TransactionHistory } from "./Transaction.ts"
import { changedTransactions } from "./Warnings.ts"

/**
 * Whether the transactions are proved to be strictly serializable and leave nothing else to report: a transaction read
 * what another one wrote, no value was written twice to a key, no reply differs from its request, and no client
 * continued after an unknown outcome.
 */
export const isProvedStrictlySerializable = (history: TransactionHistory): boolean => {
  const read = new Set(
    history.transactions.flatMap(({ externalReads }) =>
      externalReads.flatMap(({ elements, version }) => elements ?? version)
    )
  )
  const wasRead = ({ externalWrites }: Transaction) => externalWrites.some(({ version }) => read.has(version))
  // A transaction of unknown outcome did commit if one of its writes was read.
  const committed = history.transactions.filter(
    (each) => each.status === "ok" || (each.status === "info" && wasRead(each))
  )
  return (
    (explainsReads(history, committed) ||
      explainsReads(
        history,
        committed.toSorted((left, right) => left.invocation.index - right.invocation.index)
      )) &&
    committed.some((each) => each.status === "ok" && wasRead(each)) &&
    hasUniqueWrites(history) &&
    endsWithUnknown(history) &&
    changedTransactions(history).length === 0
  )
}

/** Runs the transactions in this order with one copy of each register or list. */
const explainsReads = ({ initial }: TransactionHistory, order: ReadonlyArray<Transaction>): boolean => {
  /** The versions that each key has had. */
  const written: Array<Array<number>> = []
  return order.every(({ microOperations, status }) =>
    microOperations.every(({ elements, key, kind, value, version }) => {
      const versions = (written[key] ??= [])
      if (kind === "w") {
        versions.push(version)
      }
      if (kind === "w" || status !== "ok") {
        return true
      }
      return elements === undefined
        ? versions.length === 0
          ? value === initial
          : version === versions.at(-1)
        : elements.length === versions.length && elements.every((element, index) => element === versions[index])
    })
  )
}

/** Whether every value was written once, and none equals the initial value. */
const hasUniqueWrites = ({ initial, transactions }: TransactionHistory): boolean => {
  const writers: Array<Transaction> = []
  return transactions.every((transaction) => {
    for (const { value, version } of transaction.requested.filter(({ kind }) => kind === "w")) {
      if (writers[version] !== undefined || value === initial) {
        return false
      }
      writers[version] = transaction
    }
    return transaction.microOperations.every(({ kind, version }) => kind === "r" || writers[version] === transaction)
  })
}

/** Whether no process continued after a transaction of unknown outcome, which may have taken place later. */
const endsWithUnknown = ({ transactions }: TransactionHistory): boolean => {
  const unknown = new Map(
    transactions
      .filter(({ status }) => status === "info")
      .map(({ invocation }) => [invocation.process, invocation.index])
  )
  return transactions.every(({ invocation }) => invocation.index <= (unknown.get(invocation.process) ?? Infinity))
}
