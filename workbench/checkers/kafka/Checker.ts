/**
 * Checks the `kafka` workload: append-only logs with `send`, `poll` and committed offsets.
 *
 * It judges a history as `jepsen.tests.kafka` does when Maelstrom uses it: with clients that choose their keys by
 * assign, and operations of one send or one poll. The differences:
 *
 * - A polled message that no client sent is an anomaly, `garbage-read`; Jepsen's checker throws.
 * - A key that polls return only without records is fine; Jepsen's checker throws.
 * - A key whose first successful poll ends the history is not `unseen` if no send to it was acknowledged.
 * - A history too short to have any dependency is valid; Elle reports `empty-transaction-graph`.
 */
import { Record, Schema } from "effect"
import * as Verdict from "../Verdict.ts"
import { type Checker, Validity } from "../Verdict.ts"
import { append, getOrInsert } from "../../data/MultiMap.ts"
import { firstWhere } from "../../data/Sorted.ts"
import { found } from "../findings/Finding.ts"
import type { Operation } from "../../record/History.ts"
import { type Integer, max } from "../../data/Integer.ts"
import * as JepsenKeys from "../../record/JepsenKeys.ts"
import { canonical, order } from "../../data/JsonValue.ts"
import * as Anomalies from "./Anomalies.ts"
import { type AnomalyCase, byType, reportedCases, smallest, valuesOf } from "./AnomalyCase.ts"
import { lostCommits, phantomCommits, possibleCommits, unansweredLists } from "./Commits.ts"
import { type Completion, hasRecords, highestOffset, type Log, type Observations, observe } from "./Observations.ts"
import { hiddenRecords, pollOrder } from "./Positions.ts"

/** `time` in nanoseconds, `unseen` the number of messages by key, `messages` up to 32 of each. */
const UnseenMessages = JepsenKeys.struct({
  time: Schema.Number,
  unseen: Schema.Record(Schema.String, Schema.Int),
  messages: Schema.Record(Schema.String, Schema.Array(Schema.Unknown))
})

const casesOf = <Details extends Schema.Top>(details: Details) =>
  Schema.optionalKey(Schema.Struct({ count: Schema.Int, errs: Schema.Array(details) }))

/** The cases of each known type, and anything else that Maelstrom reports. */
const Errors = Schema.StructWithRest(
  Schema.Struct({
    ...(Record.map(reportedCases, casesOf) as {
      readonly [Type in keyof typeof reportedCases]: ReturnType<typeof casesOf<(typeof reportedCases)[Type]>>
    }),
    // For cycles, Maelstrom reports more, as Elle does.
    "G1c-realtime": casesOf(
      Schema.Union([reportedCases["G1c-realtime"], Schema.Record(Schema.String, Schema.Unknown)])
    ),
    unseen: Schema.optionalKey(UnseenMessages)
  }),
  [Schema.Record(Schema.String, Schema.Unknown)]
)

/**
 * - `worstRealtimeLag`: `time` and `lag` in seconds.
 * - `errorTypes`, `badErrorTypes`: the names of all anomalies, and of the anomalies that make the run invalid.
 * - `infoTxnCauses`: why sends and polls have unknown outcomes.
 * - `errors`: for each type the number of cases, and up to eight of them (`errs`) with Maelstrom's fields, where
 *   operations are given by their index. `unseen` has a summary instead.
 */
export const Results = JepsenKeys.struct(
  {
    validity: Validity,
    worstRealtimeLag: JepsenKeys.struct({
      time: Schema.Number,
      process: Schema.optionalKey(Schema.Int),
      key: Schema.optionalKey(Schema.String),
      lag: Schema.Number
    }),
    badErrorTypes: Schema.Array(Schema.String),
    errorTypes: Schema.Array(Schema.String),
    infoTxnCauses: Schema.Array(Schema.Unknown),
    errors: Errors
  },
  { spread: "errors" }
)
export interface Results extends Schema.Schema.Type<typeof Results> {}

/**
 * Warnings are bugs that Maelstrom does not report: in committed offsets (`Commits.ts`), in polls and sends across an
 * assign or an empty poll (`Positions.ts`, `sendOrder`), in the final polls of each node ({@link hiddenRecords}), and
 * malformed values.
 */
export const check: Checker<Results> = (history, options) => {
  const observations = observe(history)
  const commits = possibleCommits(observations)
  const polls = pollOrder(observations, commits)
  const sends = Anomalies.sendOrder(observations)
  const errors = byType([
    ...Anomalies.duplicates(observations),
    ...Anomalies.inconsistentOffsets(observations),
    ...Anomalies.internalOrder(observations, "poll"),
    ...Anomalies.internalOrder(observations, "send"),
    ...polls.between,
    ...sends.within,
    ...Anomalies.wrongReads(observations),
    ...Anomalies.lostWrites(observations),
    ...Anomalies.unseen(observations)
  ])
  const warnings = byType([
    ...polls.elsewhere,
    ...phantomCommits(observations, commits),
    ...lostCommits(observations, options),
    ...unansweredLists(observations, options),
    ...hiddenRecords(observations, options),
    ...sends.across,
    ...malformedValues(observations)
  ])
  const errorTypes = [...errors.keys()]
  const unrecorded = observations.completions.map(({ operation }) => operation).filter(isUnrecordedPoll)
  const undecided = errorTypes.filter((type) => unrecorded.length > 0 && needsAllPolls.has(type))
  const badErrorTypes = errorTypes.filter((type) => !allowed.has(type) && !undecided.includes(type))
  const example = ([, cases]: readonly [string, ReadonlyArray<AnomalyCase>]) => smallest(cases, observations)
  return Verdict.make(
    {
      validity: badErrorTypes.length > 0 ? false : undecided.length > 0 ? "unknown" : true,
      worstRealtimeLag: worstRealtimeLag(observations),
      badErrorTypes,
      errorTypes,
      infoTxnCauses: infoCauses(observations),
      errors: Object.fromEntries(
        Array.from(errors, ([type, cases]) => [
          type,
          type === "unseen" ? unseenSummary(cases, observations) : summary(type, cases)
        ])
      )
    },
    {
      anomalies: [
        ...[...errors].filter(([type]) => badErrorTypes.includes(type)).map(example),
        ...(undecided.length > 0 ? [found({ kind: "unrecorded-polls" }, unrecorded.slice(0, 1))] : [])
      ],
      warnings: [...warnings].map(example)
    }
  )
}

const malformedValues = ({ malformed }: Observations): ReadonlyArray<AnomalyCase> =>
  malformed.map(({ operation, reason }) => ({
    type: "malformed-value",
    operations: [operation],
    describe: () => ({ kind: "malformed-value", f: operation.f, process: operation.process, problem: reason })
  }))

/**
 * Anomalies that Jepsen reports without calling a run invalid. It also allows write cycles, which operations of one
 * send or one poll cannot form.
 */
const allowed: ReadonlySet<string> = new Set(["int-send-skip"])

/** Anomalies about records that no poll returned. They are undecided if the history lacks the result of a poll. */
const needsAllPolls: ReadonlySet<string> = new Set(["unseen", "lost-write"])

/** Whether a successful poll has no result in the history, like the final polls in older versions of Maelstrom. */
export const isUnrecordedPoll = ({ f, type, value }: Operation): boolean =>
  f === "poll" &&
  type === "ok" &&
  Array.isArray(value) &&
  value.some((micro: unknown) => Array.isArray(micro) && micro.length === 1)

/** Lists the widest skips first, and the furthest steps back. */
const summary = (type: string, cases: ReadonlyArray<AnomalyCase>) => {
  const sign = type.endsWith("skip") ? -1 : 1
  const worst = cases.toSorted((a, b) => sign * (deltaOf(a) - deltaOf(b))).slice(0, 8)
  return { count: cases.length, errs: worst.map(({ details }) => details) }
}

const deltaOf = ({ details }: AnomalyCase): number => (details !== undefined && "delta" in details ? details.delta : 0)

/** `time` is when the last successful send or poll ended. */
const unseenSummary = (cases: ReadonlyArray<AnomalyCase>, { completions }: Observations) => {
  const messages = cases.flatMap(({ about = [] }) => about)
  const byKey = [...Map.groupBy(messages, ({ log }) => log.key)]
  const lowest = (missing: typeof messages) => valuesOf(missing).toSorted(order).slice(0, 32)
  return {
    time: completions.findLast(({ operation }) => operation.type === "ok" && hasRecords(operation))!.operation.time,
    unseen: Object.fromEntries(byKey.map(([key, missing]) => [key, missing.length])),
    messages: Object.fromEntries(byKey.map(([key, missing]) => [key, lowest(missing)]))
  }
}

const infoCauses = ({ completions }: Observations): ReadonlyArray<unknown> => {
  const unknown = completions.filter(({ operation }) => operation.type === "info" && hasRecords(operation))
  return [...new Map(unknown.map(({ operation: { error = null } }) => [canonical(error), error])).values()]
}

/**
 * How far the polls of a run were behind the end of the logs, in real time: the greatest lag, and the beginning of the
 * first poll with that lag. Both times are in seconds.
 *
 * A poll of a key lags if, when it began, its client had not yet polled a record that was known to exist. The lag is
 * the time since the end of the first operation that showed such a record. It is a lower bound, and not an anomaly:
 * nothing determines how soon a poll must return a record.
 *
 * A client's position in a key is the highest offset that it has polled since the key was assigned, or a position
 * before the first record.
 */
const worstRealtimeLag = ({ completions }: Observations): Results["worstRealtimeLag"] => {
  /** Each offset that was the highest known offset of its log, and since when. */
  const growth = new Map<Log, Array<readonly [offset: Integer, time: number]>>()
  for (const completion of completions.filter(({ operation }) => operation.type !== "fail")) {
    for (const [log, offset] of highestOffsets(completion)) {
      if (offset > (growth.get(log)?.at(-1)?.[0] ?? -1)) {
        append(growth, log, [offset, completion.operation.time])
      }
    }
  }
  const clients = new Map<number, Map<Log, Integer>>()
  let worst: Results["worstRealtimeLag"] | undefined
  for (const completion of completions.filter(({ operation }) => operation.type === "ok")) {
    const { f, process } = completion.operation
    const positions = getOrInsert(clients, process, () => new Map())
    if (f === "assign") {
      clients.set(process, new Map(completion.assigned.map((log) => [log, positions.get(log) ?? -1])))
    } else if (f === "poll" || f === "txn") {
      for (const [log, offset] of highestOffsets(completion)) {
        positions.set(log, max(positions.get(log) ?? offset, offset))
      }
      const { time } = completion.invocation
      for (const [log, position] of positions) {
        const known = growth.get(log) ?? []
        const outdated = known[firstWhere(known, ([offset]) => offset > position)]?.[1] ?? time
        const lag = Math.max(time - outdated, 0)
        worst = worst === undefined || lag > worst.lag ? { time, process, key: log.key, lag } : worst
      }
    }
  }
  return worst === undefined ? { time: 0, lag: 0 } : { ...worst, time: worst.time / 1e9, lag: worst.lag / 1e9 }
}

/** The highest offset polled from each log (-1 without records), and the highest offset sent to each log. */
const highestOffsets = ({ polls, sends }: Completion): ReadonlyArray<readonly [Log, Integer]> => {
  const of = (records: typeof polls) => Array.from(records, ([log, some]) => [log, highestOffset(some)] as const)
  return [...of(polls), ...of(sends).filter(([, offset]) => offset >= 0)]
}
