/** Formats evidence as text: an anomaly, the operations that prove it, and the messages between them. */
import { truncate } from "../../src/protocol/Text.ts"
import { fate } from "../checkers/findings/fates.ts"
import type { Operation } from "../record/History.ts"
import type { FaultInForce } from "../record/FaultsInForce.ts"
import type { Evidence } from "./Evidence.ts"
import type { Transfer } from "../record/Transfers.ts"

/**
 * The lines for one problem: its sentence, the operations that prove it, the faults in force, the messages that led to
 * it, and the fate of the value concerned.
 */
export const lines = (evidence: Evidence): Array<string> => {
  const { faults = [], faultsLeftOut = 0, life, messages, messagesLeftOut, operations } = evidence
  return [
    `  ${headline(evidence)}${more(evidence)}`,
    ...operations.slice(0, operationLimit).map((operation) => `    ${operationLine(operation)}`),
    ...leftOut(operations.length - operationLimit, "operations"),
    ...(faults.length > 0 ? [`    Faults in force ${isOver(evidence) ? "before" : "meanwhile"}:`] : []),
    ...faults.map((fault) => `      ${faultLine(fault)}`),
    ...leftOut(faultsLeftOut, "faults"),
    ...(messages.length > 0 ? [`    Messages about it${without(messagesLeftOut)}:`] : []),
    ...messages.map((transfer) => `      ${transferLine(transfer)}`),
    ...(life === undefined ? [] : [`    ${fate(evidence)}`])
  ]
}

export const headline = (evidence: Evidence): string => `${evidence.name}: ${sentence(evidence)}`

/** The checker's message, with truncated lines because it can quote values of any length. */
export const sentence = ({ message }: Evidence): string =>
  `${message}`
    .split("\n")
    .map((line) => truncate(line, longestLine))
    .join("\n")

const longestLine = 1000

/** The number of further anomalies of this kind, as a suffix. */
export const more = ({ count, life }: Evidence): string =>
  count === 1 ? "" : ` (and ${count - 1} more ${life === undefined ? "of the kind" : "the same way"})`

/** The fate of a value that nodes lack, if known, and the first fault of each kind that was in force. */
export const background = (evidence: Evidence): string => {
  const { faults = [], faultsLeftOut = 0, life } = evidence
  const lack = life === undefined || life.fate === "everywhere" ? "" : ` ${fate(evidence)}`
  const named = [...Map.groupBy(faults, ({ name }) => name).values()].map(([first]) => first!)
  const more = faults.length - named.length + faultsLeftOut
  const said = named.map((fault) => `${fault.description} (${when(fault)})`)
  return named.length === 0
    ? lack
    : `${lack} ${isOver(evidence) ? "Before that" : "Meanwhile"} ${[...said, ...(more > 0 ? [`and ${more} more ${more > 1 ? "faults" : "fault"}`] : [])].join(", ")}.`
}

/** Whether all faults had ended before the first operation began, as they have in the final phase. */
const isOver = ({ faults = [], operations }: Evidence): boolean =>
  faults.every(({ to }) => to !== undefined && to <= (operations[0]?.time ?? 0))

const operationLimit = 10

const leftOut = (count: number, what: string): Array<string> => (count > 0 ? [`      … ${count} more ${what} …`] : [])

const without = (count: number): string => (count > 0 ? `, ${count} more messages left out` : "")

const operationLine = ({ error, f, index, process, time, type, value }: Operation): string => {
  const result = error === undefined ? json(value) : `${json(value)} error ${json(error)}`
  return brief(`[${index}] ${seconds(time)} ${`${process}`.padStart(4)} ${type.padEnd(6)} ${f} ${result}`)
}

export const transferLine = ({ lostTo, message: { body, dest, src }, received, sent }: Transfer): string => {
  const took = received === undefined ? "did not arrive" : `${((received - sent) / 1e6).toFixed(0)} ms`.padStart(7)
  const fault = lostTo === undefined ? "" : ` (${lostTo})`
  return brief(`${seconds(sent)} ${`${src} → ${dest}`.padEnd(11)} ${took}${fault} ${json(body)}`)
}

export const faultLine = ({ description, from, to }: FaultInForce): string =>
  brief(`${seconds(from)} to ${to === undefined ? "the end".padStart(9) : seconds(to)}  ${description}`)

const when = ({ from, to }: FaultInForce): string =>
  to === undefined ? `from ${seconds(from).trim()} on` : `${seconds(from).trim()} to ${seconds(to).trim()}`

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(3).padStart(7)} s`

const json = (value: unknown): string => JSON.stringify(value) ?? "null"

const brief = (text: string): string => truncate(text.replaceAll("\n", "\\n"), widest)

const widest = 160
