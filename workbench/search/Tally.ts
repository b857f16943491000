/**
 * Counts the results of many runs of a test: failures, the faults at the time, and the distribution of figures.
 *
 * Tallies can be added in any order with the same result.
 */
import { Clock, Effect, Record, Schema } from "effect"
import type { Quantiles } from "../checkers/Latency.ts"
import * as Troubles from "../data/Troubles.ts"
import * as EvidenceText from "../explain/EvidenceText.ts"
import * as ReportTable from "../plan/ReportTable.ts"
import { isSimulated, type TestPlan, withSeed } from "../plan/TestPlan.ts"
import { problemsOf, RunFailed, type TestReport, untested, verdict } from "../plan/TestReport.ts"
import { type CannotRun, cannotRun } from "../plan/CannotRun.ts"
import { execute, reportOf } from "../plan/execute.ts"
import { isJudged, isUnknown, isValid, type RunOutcome } from "../plan/RunOutcome.ts"
import type { Seeds } from "../plan/SeedSet.ts"

/**
 * Distribution of a figure: the number of runs with each value, rounded to three digits.
 *
 * The size is independent of the number of runs, and the result is independent of their order and of the machine.
 */
const Distribution = Schema.Record(Schema.String, Schema.Int)
interface Distribution extends Schema.Schema.Type<typeof Distribution> {}

export const keyOf = (value: number): string => String(Number(value.toPrecision(3)))

/** The number of runs with each value, in ascending order of values. */
export const counts = (distribution: Distribution): ReadonlyArray<readonly [value: number, runs: number]> =>
  Object.entries(distribution)
    .map(([value, runs]) => [Number(value), runs] as const)
    .toSorted(([left], [right]) => left - right)

/** The quantiles by nearest rank, as for the latencies of a run. There must be at least one value. */
export const quantiles = (distribution: Distribution): Quantiles => {
  const sorted = counts(distribution)
  const total = sorted.reduce((sum, [, runs]) => sum + runs, 0)
  const at = (point: number): number => {
    let left = Math.min(total - 1, Math.floor(total * point))
    return (sorted.find(([, runs]) => (left -= runs) < 0) ?? [Number.NaN])[0]
  }
  return { minimum: at(0), median: at(0.5), p95: at(0.95), p99: at(0.99), maximum: at(1) }
}

/**
 * A problem that was found in some runs.
 *
 * - `runs`: the number of runs with the problem.
 * - `faults`: for each kind of fault, the number of these runs in which the fault was in force then or earlier; `none`
 *   for runs without faults.
 * - `seeds`: the lowest seeds of these runs.
 */
const Finding = Schema.Struct({
  runs: Schema.Int,
  faults: Schema.Record(Schema.String, Schema.Int),
  seeds: Schema.Array(Schema.Int)
})

/**
 * - `runs`: the number of all runs. Of these, `valid` were valid, `unknown` showed too little for a verdict, and
 *   `unjudged` had a node that failed. Version 1 of a sweep's record counts unknown runs as not valid.
 * - `findings`: the problems, by name. A run may have several.
 * - `figures`: the distribution of each figure, by name.
 */
export const Tally = Schema.Struct({
  runs: Schema.Int,
  valid: Schema.Int,
  unknown: Schema.Int.pipe(Schema.withDecodingDefaultKey(Effect.succeed(0))),
  unjudged: Schema.Int,
  findings: Schema.Record(Schema.String, Finding),
  figures: Schema.Record(Schema.String, Distribution)
})
export interface Tally extends Schema.Schema.Type<typeof Tally> {}

export const none: Tally = { runs: 0, valid: 0, unknown: 0, unjudged: 0, findings: {}, figures: {} }

/** The number of seeds stored for each finding. */
const maxSeeds = 10

/** The tally of one run. */
export const of = (outcome: RunOutcome): Tally => ({
  runs: 1,
  valid: isValid(outcome) ? 1 : 0,
  unknown: isUnknown(outcome) ? 1 : 0,
  unjudged: isJudged(outcome) ? 0 : 1,
  findings: Object.fromEntries(
    findings(outcome).map(({ faults, name }) => [
      name,
      { runs: 1, faults: Object.fromEntries(faults.map((fault) => [fault, 1])), seeds: [outcome.seed ?? 0] }
    ])
  ),
  figures: isJudged(outcome)
    ? Object.fromEntries(figures(outcome).map(([name, value]) => [name, { [keyOf(value)]: 1 }]))
    : {}
})

/**
 * Whether no run came to a verdict, in `enough` runs to give up. This happens with a program that never starts.
 */
export const isHopeless = ({ runs, unjudged }: Tally, enough = 5): boolean => runs >= enough && unjudged === runs

/** Why a test gave up. A run that was still under way then may have come to a verdict since. */
export const whyHopeless = ({ runs, unjudged }: Tally): string =>
  unjudged === runs
    ? `none of the first ${runs} runs came to a verdict`
    : `${unjudged} of the first ${runs} runs came to no verdict`

const sum = (left: number, right: number): number => left + right

export const add = (left: Tally, right: Tally): Tally => ({
  runs: left.runs + right.runs,
  valid: left.valid + right.valid,
  unknown: left.unknown + right.unknown,
  unjudged: left.unjudged + right.unjudged,
  findings: Record.union(left.findings, right.findings, (one, other) => ({
    runs: one.runs + other.runs,
    faults: Record.union(one.faults, other.faults, sum),
    seeds: [...one.seeds, ...other.seeds].toSorted((a, b) => a - b).slice(0, maxSeeds)
  })),
  figures: Record.union(left.figures, right.figures, (one, other) => Record.union(one, other, sum))
})

/** The problems of an invalid run, each with the faults that may have caused it. */
const findings = (outcome: RunOutcome): ReadonlyArray<{ name: string; faults: ReadonlyArray<string> }> => {
  if (!isJudged(outcome)) {
    return [{ name: "could not run", faults: ["none"] }]
  }
  if (outcome.valid) {
    return []
  }
  const problems = Map.groupBy(problemsOf(outcome), ({ name }) => name)
  const found = [
    ...[...problems].map(([name, alike]) => {
      const faults = new Set(alike.flatMap(({ faults = [] }) => faults.map((fault) => fault.name)))
      return { name, faults: faults.size === 0 ? ["none"] : [...faults] }
    }),
    ...outcome.limits.flatMap(({ id, ok }) =>
      ok ? [] : [{ name: `over limit: ${ReportTable.limitNames[id]}`, faults: ["none"] }]
    )
  ]
  return found.length === 0 ? [{ name: verdict(outcome), faults: ["none"] }] : found
}

/** The name of a finding, and a `rank` that is lower the worse the finding is. */
export interface Ranked {
  readonly name: string
  readonly rank: number
}

/**
 * The worst finding of a run that is not valid. Wrong answers come first, then failed requests, then warnings and
 * limits, and last whatever only left something untested.
 */
export const worstFinding = (report: TestReport): Ranked => {
  const rankOf = (name: string): number => {
    if (untested.has(name) || isUnknown(report)) {
      return 3
    }
    return report.anomalies.some((anomaly) => anomaly.name === name) ? Number(failedRequests.has(name)) : 2
  }
  return findings(report)
    .map(({ name }) => ({ name, rank: rankOf(name) }))
    .reduce((worst, each) => (each.rank < worst.rank ? each : worst))
}

const failedRequests: ReadonlySet<string> = new Set(["never-succeeded", "unavailable"])

/** The name of the figure by which strategies are compared. */
export const messagesPerOperation = "messages between servers per operation"

const medianLatency = "ms until all nodes show a value, median"
const maximumLatency = "ms until all nodes show a value, maximum"
const availability = "share of operations that succeeded"

/** The least and the greatest value of each key figure, under its name in the table of runs. */
export const ranges = ({ figures }: Tally): ReadonlyArray<string> =>
  Object.entries({
    "msgs/op": messagesPerOperation,
    "median ms": medianLatency,
    "max ms": maximumLatency,
    available: availability
  }).flatMap(([short, name]) => {
    const sorted = counts(figures[name] ?? {})
    return sorted.length === 0 ? [] : [`${short} ${sorted[0]![0]} to ${sorted.at(-1)![0]}`]
  })

const figures = (report: TestReport): ReadonlyArray<readonly [name: string, value: number]> => {
  const measured = ReportTable.measured(report)
  const { okFraction, operationLatencyMillis, serverMessagesPerOperation, stableLatencyMillis } = measured
  const latencies: ReadonlyArray<readonly [string, number | undefined]> = [
    [medianLatency, stableLatencyMillis?.median],
    [maximumLatency, stableLatencyMillis?.maximum],
    ...Object.entries(operationLatencyMillis).flatMap(([f, { median, p99 }]) => [
      [`ms of ${f}, median`, median] as const,
      [`ms of ${f}, 99th percentile`, p99] as const
    ])
  ]
  const named: ReadonlyArray<readonly [string, number | undefined]> = [
    [messagesPerOperation, serverMessagesPerOperation],
    [availability, okFraction],
    // Messages with random priorities have no latencies.
    ...(report.options?.changePoints === undefined ? latencies : [])
  ]
  return named.flatMap(([name, value]) => (value === undefined || !Number.isFinite(value) ? [] : [[name, value]]))
}

/** Explains why runs under `--search pct` have no latencies in their figures. */
export const withoutLatencies =
  "These runs had no latencies, only a random order of messages. For latencies, use --search random."

/** A seed whose run was not valid, with its findings. `text` describes the first run with each finding. */
export const Failing = Schema.Struct({
  seed: Schema.Int,
  findings: Schema.Array(Schema.String),
  text: Schema.optionalKey(Schema.String)
})
export interface Failing extends Schema.Schema.Type<typeof Failing> {}

/** A remark on one of the `Troubles` of a valid run. */
const Survived = Schema.Struct({ seed: Schema.Int, remark: Schema.String })
export interface Survived extends Schema.Schema.Type<typeof Survived> {}

/** The results of a range of seeds, and the real time they took. */
export const Counted = Schema.Struct({
  tally: Tally,
  failing: Schema.Array(Failing),
  survived: Schema.optionalKey(Schema.Array(Survived)),
  millis: Schema.Number
})
export interface Counted extends Schema.Schema.Type<typeof Counted> {}

/**
 * Runs a plan with all seeds of a range, and passes each seed to `onSeed` before its run. Fails with `CannotRun` unless
 * the plan runs in simulated time.
 */
export const countSeeds = Effect.fn("countSeeds")(function* (
  plan: TestPlan,
  { first, last }: Seeds,
  onSeed?: (seed: number) => void
) {
  if (!isSimulated(plan.nodes)) {
    return yield* cannotRun("only nodes in simulated time are run with many seeds")
  }
  const beganMillis = yield* Clock.currentTimeMillis
  let tally = none
  const failing: Array<Failing> = []
  const survived: Array<Survived> = []
  const isNewRemark = Troubles.makeIsNew()
  for (let seed = first; seed <= last; seed++) {
    onSeed?.(seed)
    const outcome = yield* runSeed(withSeed(plan, seed))
    if (!isValid(outcome)) {
      const names = findings(outcome).map(({ name }) => name)
      const isNew = names.some((name) => tally.findings[name] === undefined)
      failing.push({ seed, findings: names, ...(isNew && { text: inWords(outcome) }) })
    } else if (isJudged(outcome)) {
      survived.push(...(outcome.remarks ?? []).filter(isNewRemark).map((remark) => ({ seed, remark })))
    }
    tally = add(tally, of(outcome))
  }
  return { tally, failing, survived, millis: (yield* Clock.currentTimeMillis) - beganMillis } satisfies Counted
})

const runSeed = (plan: TestPlan): Effect.Effect<RunOutcome, CannotRun> =>
  execute(plan).pipe(
    Effect.map((record) => reportOf(plan, record)),
    Effect.catchTag("NodeFailed", (error) => Effect.succeed(RunFailed.because(plan, error)))
  )

const inWords = (outcome: RunOutcome): string => {
  if (!isJudged(outcome)) {
    return [outcome.message, ...outcome.logLines].join("\n")
  }
  const { exceeded, unmeasured } = ReportTable.missedLimits(outcome.limits)
  return [
    ...exceeded.map(({ id, limit, measured }) => `${id} is ${measured}, expected below ${limit}`),
    ...problemsOf(outcome).map(EvidenceText.headline),
    ...unmeasured.map(({ id, limit }) => `${id} could not be measured, expected below ${limit}`)
  ].join("\n")
}
