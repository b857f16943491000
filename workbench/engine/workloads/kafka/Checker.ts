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
import * as Verdict from "../../checkers/Verdict.ts"
import { type Checker, Validity } from "../../checkers/Verdict.ts"
import { append, getOrInsert } from "../../collections/MultiMap.ts"
import { firstWhere } from "../../collections/Sorted.ts"
import { found } from "../../findings/Finding.ts"
import type { Operation } from "../../history/History.ts"
import type { Integer } from "../../json/Integer.ts"
import * as JepsenKeys from "../../json/JepsenKeys.ts"
import { canonical, order } from "../../json/JsonValue.ts"
import * as Anomalies from "./Anomalies.ts"
import { type AnomalyCase, byType, drawing, reportedCases, smallest } from "./AnomalyCase.ts"
import { lostCommits, phantomCommits, possibleCommits, unansweredLists } from "./Commits.ts"
import { hiddenRecords } from "./FinalPolls.ts"
import { type Completion, hasRecords, highestOffset, type Log, type Observations, observe } from "./Observations.ts"
import { pollOrder } from "./Positions.ts"

/** `time` in nanoseconds, `unseen` the number of messages by key, `messages` up to 32 of each. */
const UnseenMessages = JepsenKeys.struct({
  time: Schema.Number,
  unseen: Schema.Record(Schema.String, Schema.Int),
  messages: Schema.Record(Schema.String, Schema.Array(Schema.Unknown))
})

const casesOf = <Details extends Schema.Top>(details: Details) =>
  Schema.optionalKey(Schema.Struct({ count: Schema.Int, errs: Schema.Array(details) }))

/** The cases of each type that we know, and anything else that Maelstrom reports. */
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
 * - `errorTypes`, `badErrorTypes`: the names of all anomalies, and of those that make the run invalid.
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
 * assign or an empty poll (`Positions.ts`, {@link sendOrder}), in what each node shows in the end
 * ({@link hiddenRecords}), and values that are malformed.
 */
export const check: Checker<Results> = (history, options) => {
  const observations = observe(history)
  const commits = possibleCommits(observations)
  const polls = pollOrder(observations, commits)
  const sends = Anomalies.sendOrder(observations)
  const errors = byType([
    ...Anomalies.duplicates(observations),
    ...Anomalies.inconsistentOffsets(observations),
    ...Anomalies.internalOrder(observations),
    ...polls.between,
    ...sends.within,
    ...Anomalies.wrongReads(observations),
    ...Anomalies.futureReads(observations),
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
  const example = ([, cases]: readonly [string, ReadonlyArray<AnomalyCase>]) => smallest(cases, drawing(observations))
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

/** Anomalies of messages that no poll returned. */
const needsAllPolls: ReadonlySet<string> = new Set(["unseen", "lost-write"])

/**
 * Whether a history lacks what a successful poll returned. Older versions of Maelstrom record the final polls like
 * that.
 */
export const isUnrecordedPoll = ({ f, type, value }: Operation): boolean =>
  f === "poll" &&
  type === "ok" &&
  Array.isArray(value) &&
  value.some((micro: unknown) => Array.isArray(micro) && micro.length === 1)

const summary = (type: string, cases: ReadonlyArray<AnomalyCase>) => ({
  count: cases.length,
  errs: worstFirst(type, cases)
    .slice(0, 8)
    .map((anomaly) => anomaly.details)
})

/** Sorts the widest skips first, and the furthest steps back. */
const worstFirst = (type: string, cases: ReadonlyArray<AnomalyCase>): ReadonlyArray<AnomalyCase> => {
  const sign = type.endsWith("skip") ? -1 : 1
  return cases.toSorted((a, b) => sign * (deltaOf(a) - deltaOf(b)))
}

const deltaOf = ({ details }: AnomalyCase): number => (details !== undefined && "delta" in details ? details.delta : 0)

/** `time` is when the last successful send or poll ended. */
const unseenSummary = (cases: ReadonlyArray<AnomalyCase>, { completions }: Observations) => {
  const byLog = [
    ...Map.groupBy(
      cases.flatMap(({ about = [] }) => about),
      ({ log }) => log.key
    )
  ]
  return {
    time: completions.findLast(({ operation }) => operation.type === "ok" && hasRecords(operation))!.operation.time,
    unseen: Object.fromEntries(byLog.map(([key, missing]) => [key, missing.length])),
    messages: Object.fromEntries(
      byLog.map(([key, missing]) => [
        key,
        missing
          .map(({ value }) => value)
          .toSorted(order)
          .slice(0, 32)
      ])
    )
  }
}

const infoCauses = (observations: Observations): ReadonlyArray<unknown> => {
  const causes = new Map<string, unknown>()
  for (const { operation } of observations.completions) {
    if (operation.type === "info" && hasRecords(operation)) {
      const cause = operation.error ?? null
      causes.set(canonical(cause), cause)
    }
  }
  return [...causes.values()]
}

/**
 * How far the polls of a run were behind the end of the logs, in real time: the greatest lag, or the first of several,
 * and when that poll began. Both times are in seconds.
 *
 * A poll of a key lags if, when it began, its client had not yet polled a record that was known to exist. The lag is
 * the time since the end of the first operation that showed such a record. It is a lower bound, and not an anomaly:
 * nothing determines how soon a poll must return a record.
 *
 * A client's position in a key is the highest offset that it has polled since the key was assigned, or a position
 * before the first record.
 */
const worstRealtimeLag = ({ completions }: Observations): Results["worstRealtimeLag"] => {
  const outdatedSince = logGrowth(completions)
  const clients = new Map<number, Map<Log, Position>>()
  let worst:
    | { readonly time: number; readonly process?: number; readonly key?: string; readonly lag: number }
    | undefined
  for (const completion of completions) {
    const { f, process, type } = completion.operation
    if (type !== "ok" || (f !== "assign" && f !== "poll" && f !== "txn")) {
      continue
    }
    const positions = getOrInsert(clients, process, () => new Map())
    if (f === "assign") {
      const assigned = completion.assigned.map(
        (log) => [log, positions.get(log) ?? { offset: -1, outdated: outdatedSince(log, -1) }] as const
      )
      clients.set(process, new Map(assigned))
      continue
    }
    visitOffsets(completion, (log, offset) => {
      if (offset > (positions.get(log)?.offset ?? Number.NEGATIVE_INFINITY)) {
        positions.set(log, { offset, outdated: outdatedSince(log, offset) })
      }
    })
    const { time } = completion.invocation
    for (const [{ key }, { outdated }] of positions) {
      const lag = Math.max(time - outdated, 0)
      if (worst === undefined || lag > worst.lag) {
        worst = { time, process, key, lag }
      }
    }
  }
  return worst === undefined ? { time: 0, lag: 0 } : { ...worst, time: worst.time / 1e9, lag: worst.lag / 1e9 }
}

/** A client's highest offset, and since when a later record is known. */
interface Position {
  readonly offset: Integer
  readonly outdated: number
}

/** Returns the function that tells when a log was first known to have a record beyond an offset. */
const logGrowth = (completions: ReadonlyArray<Completion>): ((log: Log, offset: Integer) => number) => {
  /** The highest offset known so far, with the time since when. */
  const growth = new Map<Log, Array<readonly [offset: Integer, time: number]>>()
  for (const completion of completions) {
    if (completion.operation.type !== "fail") {
      visitOffsets(completion, (log, offset) => {
        if (offset > (growth.get(log)?.at(-1)?.[0] ?? -1)) {
          append(growth, log, [offset, completion.operation.time])
        }
      })
    }
  }
  return (log, offset) => {
    const known = growth.get(log) ?? []
    return known[firstWhere(known, ([other]) => other > offset)]?.[1] ?? Number.POSITIVE_INFINITY
  }
}

/** Visits the highest offset polled from each log (-1 without records), and the highest one sent. */
const visitOffsets = ({ polls, sends }: Completion, visit: (log: Log, offset: Integer) => void): void => {
  for (const [log, placements] of polls) {
    visit(log, highestOffset(placements))
  }
  for (const [log, placements] of sends) {
    const offset = highestOffset(placements)
    if (offset >= 0) {
      visit(log, offset)
    }
  }
}
