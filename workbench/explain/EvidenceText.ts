/** Formats evidence for a terminal: what the checker proved, the numbered steps, and the facts. */
import { abridge, truncate } from "../data/DisplayText.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import type { FaultInForce } from "../record/FaultsInForce.ts"
import type { Operation } from "../record/History.ts"
import type { Transfer } from "../record/Transfers.ts"
import type { Evidence } from "./Evidence.ts"
import type { Change, Explanation, Step } from "./Explanation.ts"

/** The lines for one problem. Without steps, they list the operations that prove it and the faults in force. */
export const lines = (evidence: Evidence): Array<string> => {
  const { explanation, faults = [], faultsLeftOut = 0, name, operations } = evidence
  // A fault that ended before the first operation may have nothing to do with the anomaly.
  const during = faults.filter(({ to = Infinity }) => to > (operations[0]?.time ?? 0))
  if (explanation !== undefined) {
    // Unlike the message, the lead does not count the cases that one anomaly stands for.
    const count = Math.max(evidence.count, evidence.finding?.cases ?? 1)
    const lead = `${name}: ${shortened(Finding.lead(evidence))}${more({ count })}`
    return [`  ${lead}`, "", ...explained(explanation)]
  }
  return [
    `  ${headline(evidence)}${more(evidence)}`,
    ...operations.slice(0, operationLimit).map((operation) => `    ${operationLine(operation)}`),
    ...leftOut(operations.length - operationLimit, "operations"),
    ...(during.length > 0 ? ["    Faults in force meanwhile:"] : []),
    ...during.map((fault) => `      ${faultLine(fault)}`),
    ...leftOut(during.length > 0 ? faultsLeftOut : 0, "faults")
  ]
}

export const headline = (evidence: Evidence): string => `${evidence.name}: ${sentence(evidence)}`

export const sentence = ({ message }: Evidence): string => shortened(`${message}`)

/** Truncates each line, because a checker can quote values of any length. */
const shortened = (text: string): string =>
  text
    .split("\n")
    .map((line) => truncate(line, 1000))
    .join("\n")

/** The number of further anomalies of this kind, as a suffix. */
export const more = ({ count }: Pick<Evidence, "count">): string =>
  count === 1 ? "" : ` (and ${count - 1} more of the kind)`

/** The steps as a table, and below them the facts and the hint, or else the general statement. */
export const explained = ({ facts, hints, start, steps, title }: Explanation): Array<string> => {
  const below = [
    ...facts,
    ...hints.slice(0, 1).map((hint) => (hint.startsWith(Finding.inGeneral) ? hint : `Hint: ${hint}`))
  ]
  return [
    `  ${title}:`,
    ...(start.length === 0
      ? []
      : [truncate(`        Before the first request: ${start.map(changeText).join(", ")}`, width)]),
    ...table(steps),
    ...(below.length === 0 ? [] : ["", ...below.map((fact) => `  - ${fact}`)])
  ]
}

/** The width of a line, and the last column at which the notes of the steps may begin. */
const width = 120
const lastColumn = 64

/** Formats the steps as a table. A step's notes begin on the step's own line if there is room for them. */
const table = (steps: ReadonlyArray<Step>): ReadonlyArray<string> => {
  const routeWidth = steps.reduce((widest, step) => Math.max(widest, routeOf(step).length), 0)
  const rows = steps.map((step, at) => {
    const time = seconds(step.time) === seconds(steps[at - 1]?.time ?? Number.NaN) ? "" : seconds(step.time)
    const what = step.event ? `── ${step.text}` : `${routeOf(step).padEnd(routeWidth)}  ${step.text}`
    const notes = notesOf(step)
    return { line: `  ${step.isWrong ? "✗" : " "} ${String(at + 1).padStart(2)} ${time.padStart(9)}  ${what}`, notes }
  })
  const column = rows.reduce(
    (last, { line }) => (line.length + 2 > lastColumn ? last : Math.max(last, line.length + 2)),
    44
  )
  return rows.flatMap(({ line, notes }) => {
    const beside = line.length + 2 <= column ? notes : [""].concat(notes)
    return (beside.length === 0 ? [""] : beside).map((note, at) =>
      `${(at === 0 ? line : "").padEnd(column)}${note}`.trimEnd()
    )
  })
}

const notesOf = ({ changes, logged, notes }: Step): ReadonlyArray<string> => [
  ...changes.map(changeText),
  ...logged.map(({ node, text }) => `${node} logs: ${text}`),
  ...notes
]

const routeOf = ({ message, node }: Step): string => (message ? `${message.src} → ${message.dest}` : node)

const changeText = ({ node, text }: Change): string => `${node}${text.startsWith("[") ? "" : "."}${text}`

/** The entries of seven operations, which a proof of `nonlinearizable` may need. */
const operationLimit = 14

const leftOut = (count: number, what: string): Array<string> => (count > 0 ? [`      … ${count} more ${what} …`] : [])

const operationLine = ({ error, f, index, process, time, type, value }: Operation): string => {
  const result = error === undefined ? json(value) : `${json(value)} error ${json(error)}`
  return brief(`[${index}] ${seconds(time)} ${`${process}`.padStart(4)} ${type.padEnd(6)} ${f} ${result}`)
}

export const transferLine = ({
  isInFlight,
  lostTo,
  message: { body, dest, src },
  received,
  sent
}: Transfer): string => {
  const fate = isInFlight ? "in flight at the end" : `lost${lostTo === undefined ? "" : ` (${lostTo})`}`
  const took = received === undefined ? fate : `${((received - sent) / 1e6).toFixed(0)} ms`.padStart(7)
  return brief(`${seconds(sent)} ${`${src} → ${dest}`.padEnd(11)} ${took} ${json(body)}`)
}

export const faultLine = ({ description, from, to }: FaultInForce): string =>
  brief(`${seconds(from)} to ${to === undefined ? "the end".padStart(9) : seconds(to)}  ${description}`)

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(3).padStart(7)} s`

const json = (value: unknown): string => JSON.stringify(value) ?? "null"

const brief = (text: string): string => abridge(text.replaceAll("\n", "\\n"), 160)
