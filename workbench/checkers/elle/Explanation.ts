/** Explains anomalies: as the facts of findings, and in the form in which Elle reports them. */
import type { Anomaly } from "../Verdict.ts"
import { type Finding, found } from "../findings/Finding.ts"
import type { Version } from "../findings/transactions.ts"
import type { Operation } from "../../record/History.ts"
import { jepsenOperation } from "../../record/JepsenKeys.ts"
import { label } from "../../data/JsonValue.ts"
import type { AnomalyName } from "./ConsistencyModel.ts"
import { entryOf, type MicroOperation, type Transaction, type TransactionHistory } from "./Transaction.ts"

/**
 * One case of an anomaly.
 *
 * - `size`: the number of transactions that take part, or of versions.
 * - `record`: the case under Maelstrom's keys.
 * - `explain`: the case with its proof. This can be slow, so only the smallest case of an anomaly is explained.
 */
export interface AnomalyCase {
  readonly anomaly: AnomalyName
  readonly size: number
  readonly record: unknown
  readonly explain: () => Anomaly
}

/** The anomaly of a finding whose T1, T2, … are these transactions. By default, their last entries are the proof. */
export const among = (
  transactions: ReadonlyArray<Transaction>,
  finding: Finding,
  operations = entries(transactions),
  more?: Pick<Anomaly, "picture">
): Anomaly => found({ ...finding, transactions: transactions.map((each) => entryOf(each).index) }, operations, more)

/** The last entries of transactions, together with `further` entries, in history order. */
export const entries = (
  transactions: ReadonlyArray<Transaction>,
  further: ReadonlyArray<Operation> = []
): ReadonlyArray<Operation> =>
  [...new Set([...transactions.map(entryOf), ...further])].toSorted((left, right) => left.index - right.index)

export const versionOf = (history: TransactionHistory, version: number): Version => ({
  over: history.over,
  ...versionRecord(history, version)
})

export const valueOf = (history: TransactionHistory, version: number): unknown => versionRecord(history, version).value

/** The value or list that a read returned. */
export const content = (history: TransactionHistory, read: MicroOperation): unknown => plain(history, read)[2]

/** The value of a version, or the last element of a list. */
export const versionName = (history: TransactionHistory, version: number): string => label(valueOf(history, version))

/** A transaction under Jepsen's keys. */
export const operation = (transaction: Transaction) => jepsenOperation(entryOf(transaction))

export const versionRecord = ({ keys, values, versions }: TransactionHistory, version: number) => ({
  key: keys.values[versions.first(version)],
  value: values.values[versions.second(version)]
})

/** A micro-operation in the form that clients use: `[f, key, value]`. */
export const plain = (
  { keys, over, values, versions }: TransactionHistory,
  { elements, kind, key, value }: MicroOperation
): ReadonlyArray<unknown> => [
  over === "lists" && kind === "w" ? "append" : kind,
  keys.values[key],
  elements === undefined ? values.values[value] : elements.map((version) => values.values[versions.second(version)])
]
