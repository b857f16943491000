/**
 * Explains anomalies: in words, and in the form in which Elle reports them.
 *
 * Messages call transactions T1, T2, … and give the index of the last history entry of each.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import type { Operation } from "../history/History.ts"
import { jepsenOperation } from "../json/JepsenKeys.ts"
import { label } from "../json/JsonValue.ts"
import type { AnomalyName } from "./ConsistencyModel.ts"
import { entryOf, type MicroOperation, type Transaction, type TransactionHistory } from "./Transaction.ts"

/**
 * One case of an anomaly.
 *
 * - `size`: the number of transactions that take part, or of versions.
 * - `record`: the case under Maelstrom's keys.
 * - `explain`: the case in words, without its name. This can be slow, so only the smallest case of an anomaly is
 *   explained.
 */
export interface AnomalyCase {
  readonly anomaly: AnomalyName
  readonly size: number
  readonly record: unknown
  readonly explain: () => Omit<Anomaly, "name">
}

/** Introduces a transaction: `T1 (entry 7)`. */
export const name = (number: number, transaction: Transaction): string =>
  `T${number} (entry ${entryOf(transaction).index})`

/** The last entries of transactions, together with `further` ones, in history order. */
export const entries = (
  transactions: ReadonlyArray<Transaction>,
  further: ReadonlyArray<Operation> = []
): ReadonlyArray<Operation> =>
  [...new Set([...transactions.map(entryOf), ...further])].toSorted((left, right) => left.index - right.index)

/** The content of a register (`key x = 1`), or the end of a list (`key x = [… 1]`). */
export const state = (history: TransactionHistory, version: number): string => {
  const isEmpty = history.versions.second(version) === history.initial
  const value = versionName(history, version)
  return (
    `key ${keyName(history, history.versions.first(version))} = ` +
    (history.over === "registers" ? value : isEmpty ? "[]" : `[… ${value}]`)
  )
}

/** The value or list that a read returned. */
export const content = (history: TransactionHistory, { elements, value }: MicroOperation): string =>
  elements === undefined
    ? valueName(history, value)
    : `[${elements.map((version) => versionName(history, version)).join(", ")}]`

/** The value of a version, or the last element of a list. */
export const versionName = (history: TransactionHistory, version: number): string =>
  valueName(history, history.versions.second(version))

export const keyName = (history: TransactionHistory, key: number): string => label(history.keys.values[key])

export const valueName = (history: TransactionHistory, value: number): string => label(history.values.values[value])

/** The verb phrase for a write: `wrote key x = 1`. */
export const wrote = (history: TransactionHistory, version: number): string =>
  history.over === "lists"
    ? `appended ${versionName(history, version)} to key ${keyName(history, history.versions.first(version))}`
    : `wrote ${state(history, version)}`

/** The verb for a write after another version, to be followed by the new value. */
export const replaced = ({ over }: TransactionHistory): string => (over === "lists" ? "appended" : "replaced it by")

/** The last value that a transaction wrote to a key. */
export const written = (history: TransactionHistory, writer: Transaction, key: number): string =>
  valueName(history, writer.externalWrites.find((write) => write.key === key)?.value ?? history.initial)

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
