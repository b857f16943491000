/** One case of an anomaly: its fields in the results, its finding, and its picture. */
import { Array as Arrays, Order, Schema } from "effect"
import { maxOf } from "../../data/Extremes.ts"
import type { Anomaly, Picture } from "../Verdict.ts"
import { getOrInsert } from "../../data/MultiMap.ts"
import { type Finding, found } from "../findings/Finding.ts"
import type { ClientOperation, Operation } from "../../record/History.ts"
import * as Integer from "../../data/Integer.ts"
import { JepsenOperation } from "../../record/JepsenKeys.ts"
import { canonical } from "../../data/JsonValue.ts"
import type { Log, Message, Observations } from "./Observations.ts"

/** An operation: in our results its index in the history, in Maelstrom's the printed operation. null: unknown. */
const OperationName = Schema.NullOr(Schema.Union([Schema.Int, JepsenOperation]))

const key = Schema.String
const value = Schema.Unknown
const values = Schema.Array(value)
const offset = Integer.Json
/** The distance from the first of two records to the second, in records of the log. */
const delta = Schema.Int
const op = OperationName
const ops = Schema.Array(OperationName)

const InternalSkip = Schema.Struct({ key, values, delta, skipped: values, op })
const InternalStepBack = Schema.Struct({ key, values, delta, op })
const StepBack = Schema.Struct({ key, values, delta, ops })
const Read = Schema.Struct({ key, value, writer: OperationName, reader: OperationName })

/** The fields of each case in results: Maelstrom's, and ours for `garbage-read`, on which Maelstrom throws. */
export const reportedCases = {
  duplicate: Schema.Struct({ key, value, count: Schema.Int, offsets: Schema.Array(offset) }),
  G1a: Read,
  "G1c-realtime": Read,
  "inconsistent-offsets": Schema.Struct({ key, offset, index: Schema.Int, values }),
  "int-nonmonotonic-poll": InternalStepBack,
  "int-nonmonotonic-send": InternalStepBack,
  "int-poll-skip": InternalSkip,
  "int-send-skip": InternalSkip,
  "lost-write": Schema.Struct({
    key,
    value,
    index: Schema.Int,
    "max-read-index": Schema.Int,
    writer: OperationName,
    "max-read": OperationName
  }),
  "nonmonotonic-poll": StepBack,
  "nonmonotonic-send": StepBack,
  "poll-skip": Schema.Struct({ key, delta, skipped: values, ops }),
  "precommitted-read": Schema.Struct({ key, value, op }),
  unseen: Schema.Struct({ key, value }),
  "garbage-read": Schema.Struct({ key, value, reader: OperationName })
} as const

type Reported = typeof reportedCases

/**
 * - `type`: its name in results, such as `poll-skip`.
 * - `about`: the records concerned, all of one log.
 * - `operations`: the fewest entries that prove it, in any order.
 * - `describe`: its facts. Only the case that is shown needs them.
 */
interface Case {
  readonly type: string
  readonly about?: ReadonlyArray<Message>
  readonly operations: ReadonlyArray<Operation>
  readonly describe: () => Finding
}

/** A case that appears in results, with the fields in `details`. Operations are given by their history index. */
type ReportedCase = {
  readonly [Type in keyof Reported]: Case & { readonly type: Type; readonly details: Reported[Type]["Type"] }
}[keyof Reported]

/** A case of any type. Warnings need no fields. */
export type AnomalyCase = ReportedCase | (Case & { readonly details?: undefined })

/** The cases by type, in alphabetical order. */
export const byType = (anomalies: ReadonlyArray<AnomalyCase>): ReadonlyMap<string, ReadonlyArray<AnomalyCase>> => {
  const groups = Map.groupBy(anomalies, (anomaly) => anomaly.type)
  return new Map([...groups].toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Returns the case that is easiest to understand: the earliest of the cases whose operations have the fewest records.
 * Final polls contain whole logs, so a case from the middle of the run is nearly always shorter.
 */
export const smallest = (cases: ReadonlyArray<AnomalyCase>, observations: Observations): Anomaly => {
  const sizes = new Map<Operation, number>()
  const sizeOf = (operation: Operation) =>
    getOrInsert(sizes, operation, () => JSON.stringify(operation.value)?.length ?? 0)
  const rank = ({ operations }: AnomalyCase): ReadonlyArray<number> => [
    operations.reduce((sum, operation) => sum + sizeOf(operation), 0),
    maxOf(operations.map(({ index }) => index))
  ]
  const example = Arrays.sortWith(cases, rank, Order.Array(Order.Number))[0]!
  const picture = draw(example, observations)
  const proof = [...new Set(example.operations)].toSorted((a, b) => a.index - b.index)
  return found({ ...example.describe(), cases: cases.length }, proof, picture && { picture })
}

/** The facts of a client's wrong operation on a log. */
export const clientOf = ({ key }: Log, { index, process }: ClientOperation) => ({ key, process, entry: index })

export const valuesOf = (messages: ReadonlyArray<Message>): ReadonlyArray<unknown> => messages.map(({ value }) => value)

/** A picture shows at most so many records of the case, neighbours on either side of each record, and polls. */
const [maxAbout, around, maxPolls] = [5, 2, 6]

/**
 * Draws a case: its records with their neighbours, and which client polled which records. A case that concerns no
 * record, such as a commit, has no picture.
 *
 * A poll passed over a record if it returned a later record. If other polls returned the record, only a poll of the
 * proof is blamed, since a client may begin anywhere.
 */
const draw = ({ about = [], operations }: AnomalyCase, { completions }: Observations): Picture | undefined => {
  const log = about[0]?.log
  const concerned = new Set(about)
  const indexes = log?.byIndex.flatMap((message, index) => (concerned.has(message) ? [index] : [])) ?? []
  if (log === undefined || indexes.length === 0) {
    return undefined
  }
  const shown = window(indexes.slice(0, maxAbout), log.offsets.length)
  const offsetsOf = (some: ReadonlyArray<number>) => some.map((index) => `${log.offsets[index]}`)
  const ofLog = completions.filter(({ operation, polls }) => operation.type === "ok" && polls.has(log))
  const polls = ofLog.flatMap(({ operation, polls }) => {
    const isOfProof = operations.includes(operation)
    const polled = new Set(polls.get(log)!.map(({ offset }) => offset))
    const returned = shown.filter((index) => polled.has(log.offsets[index]))
    const furthest = log.offsets.findLastIndex((offset) => polled.has(offset))
    const lacking = shown.filter((index) => indexes.includes(index) && index < furthest && !returned.includes(index))
    const passed = lacking.filter((index) => isOfProof || log.byIndex[index]!.reader === undefined)
    const isShown = isOfProof || passed.length > 0 || returned.some((index) => indexes.includes(index))
    const poll = { entry: operation.index, process: operation.process }
    return isShown ? { isOfProof, poll: { ...poll, returned: offsetsOf(returned), passed: offsetsOf(passed) } } : []
  })
  return {
    kind: "log",
    key: log.key,
    records: shown.map((index, place) => record(log, index, indexes.includes(index), shown[place - 1])),
    polls: polls
      .toSorted((left, right) => Number(right.isOfProof) - Number(left.isOfProof))
      .slice(0, maxPolls)
      .map(({ poll }) => poll)
      .toSorted((left, right) => left.entry - right.entry)
  }
}

const window = (about: ReadonlyArray<number>, length: number): ReadonlyArray<number> => {
  const near = about.flatMap((index) => Array.from({ length: 2 * around + 1 }, (_, step) => index + step - around))
  return [...new Set(near)].filter((index) => index >= 0 && index < length).toSorted((left, right) => left - right)
}

const record = (log: Log, index: number, isAbout: boolean, before: number | undefined) => {
  const placements = log.placements[index]!
  const from = placements[0]!.message.writer?.index
  return {
    offset: `${log.offsets[index]}`,
    value: placements.map(({ message }) => canonical(message.value)).join(" or "),
    ...(from !== undefined && { from }),
    isAbout,
    follows: before === undefined || before === index - 1
  }
}
