/** The table of runs, with a row for each, and the titles and key figures of runs. */
import { Predicate } from "effect"
import * as Figures from "../run/Figures.ts"
import { strategyOf, subject, type TestPlan } from "./TestPlan.ts"
import { RunFailed, type TestReport, verdict } from "./TestReport.ts"
import * as Text from "./Text.ts"

export const table = (outcomes: ReadonlyArray<TestReport | RunFailed>): string =>
  Text.table(
    [...header, "seed"],
    outcomes.map((outcome) => [...row(outcome), String(outcome.seed ?? "-")])
  )

/** Explains the columns of the table, for a reader who sees it for the first time. */
export const legend = Text.columns([
  ["strategy", "the name of the solution that was tested"],
  ["msgs/op", "messages between servers for each operation of a client; after < comes the challenge's limit"],
  [
    "median, max ms",
    "the time from a broadcast's acknowledgement to the last read that lacks its value; partitions prolong it"
  ],
  ["available", "the share of the operations that succeeded, so 1 means all"],
  ["wall s", "the real seconds that the run took"],
  ["seed", "repeats a simulated run; by default 0, or the first seed that begins with a partition"]
])

/** The columns that a run of Maelstrom has too. */
export const header = ["challenge", "strategy", "verdict", "msgs/op", "median ms", "max ms", "available", "wall s"]

export const row = (outcome: TestReport | RunFailed): ReadonlyArray<string> => [
  outcome.challenge ?? outcome.workload,
  outcome.strategy ?? "-",
  ...(outcome instanceof RunFailed
    ? ["no verdict", ...header.slice(3).map(() => "-")]
    : [
        verdictWithWarnings(outcome),
        ...allFigures(measured(outcome), outcome.limits).map(({ text }) => text),
        (outcome.wallMillis / 1000).toFixed(2)
      ])
]

/** The verdict in a word. A valid run also shows whether it has warnings, as in "valid, 2 warnings". */
export const verdictWithWarnings = (report: TestReport): string =>
  report.valid && report.warnings.length > 0
    ? `valid, ${Text.counted(report.warnings.length, "warning")}`
    : verdict(report)

export const title = (run: Pick<TestReport, "challenge" | "seed" | "strategy" | "workload">): string => {
  const { seed, strategy } = run
  return [subject(run), ...(strategy === null ? [] : [strategy]), ...(seed === null ? [] : [`seed ${seed}`])].join(", ")
}

/** The title of a plan with a seed. A seed of `null` stands for all seeds. */
export const titleOfPlan = (plan: TestPlan, seed: number | null): string =>
  title({ ...plan, strategy: strategyOf(plan.nodes), seed })

/** A key figure of a run: messages between servers per operation, a latency, or the share of successful operations. */
export interface Figure {
  readonly name: string
  readonly value: number
  readonly unit: "messages" | "ms" | "share"
  /** The value must stay below this limit. */
  readonly limit?: number
  /** The value, compared with its limit if it has one. */
  readonly text: string
}

/** The key figures of a run, except the figures that its workload lacks. */
export const figures = (report: Judged & Pick<TestReport, "limits">): ReadonlyArray<Figure> =>
  keyFigures(measured(report), report.limits)

type Judged = Pick<TestReport, "results" | "workload"> &
  Record<"anomalies" | "warnings", ReadonlyArray<{ readonly name: string }>>

/** The figures of a run. A run in which a node lacks a value has no latency until all nodes show each value. */
export const measured = (report: Judged): Figures.Figures => {
  const { anomalies, results, warnings, workload } = report
  const isMissing =
    lostValuesOf(report).length > 0 || [...anomalies, ...warnings].some(({ name }) => ofMissingValues.has(name))
  return { ...Figures.figures(workload, results), ...(isMissing && { stableLatencyMillis: undefined }) }
}

/** The findings about a value that a node lacks, although the last read of all has it. */
const ofMissingValues: ReadonlySet<string> = new Set(["forgotten", "final-reads-disagree"])

/** Only the checker of sets lists its lost values. */
export const lostValuesOf = ({ results: { workload } }: Pick<TestReport, "results">): ReadonlyArray<string | number> =>
  Predicate.hasProperty(workload, "lost") && Array.isArray(workload.lost)
    ? workload.lost.filter((value) => Predicate.isNumber(value) || Predicate.isString(value))
    : []

/** The key figures of a run whose workload may be unknown here. */
export const keyFigures = (measured: Figures.Figures, limits: TestReport["limits"]): ReadonlyArray<Figure> =>
  allFigures(measured, limits).filter((figure): figure is Figure => figure.value !== undefined)

/**
 * The limits that a run has missed. A figure is usually unmeasured because of another problem, such as lost values, so
 * its limit belongs after the run's problems.
 */
export const missedLimits = (
  limits: TestReport["limits"]
): Record<"exceeded" | "unmeasured", ReadonlyArray<Figures.LimitResult>> => ({
  exceeded: limits.filter(({ measured, ok }) => !ok && measured !== undefined),
  unmeasured: limits.filter(({ measured, ok }) => !ok && measured === undefined)
})

/** The sentence about a limit that a run has missed. */
export const missedLimit = ({ id, limit, measured }: Figures.LimitResult): string => {
  const found = measured === undefined ? "could not be measured" : `is ${number(measured)}`
  return `limit: ${limitNames[id]} ${found}, expected below ${limit}.`
}

/** A number to four decimal places, without trailing zeros. */
const number = (value: number | undefined): string => (value === undefined ? "-" : String(Number(value.toFixed(4))))

const allFigures = (measured: Figures.Figures, limits: TestReport["limits"]) => {
  const { okFraction, serverMessagesPerOperation, stableLatencyMillis } = measured
  const figure = (name: string, unit: Figure["unit"], value: number | undefined, limit?: Figures.LimitId) => {
    const checked = limits.find(({ id }) => id === limit)
    const text =
      checked === undefined || (value === undefined && checked.measured !== undefined)
        ? number(value)
        : `${number(value)} ${checked.ok ? "<" : "≥"} ${checked.limit}`
    return { name, value, unit, text, ...(checked !== undefined && { limit: checked.limit }) }
  }
  return [
    figure("msgs/op", "messages", serverMessagesPerOperation, "serverMessagesPerOperation"),
    figure("median ms", "ms", stableLatencyMillis?.median, "medianLatencyMillis"),
    figure("max ms", "ms", stableLatencyMillis?.maximum, "maximumLatencyMillis"),
    figure("available", "share", okFraction)
  ]
}

export const limitNames: { readonly [id in Figures.LimitId]: string } = {
  serverMessagesPerOperation: "server messages per operation",
  medianLatencyMillis: "median latency (ms)",
  maximumLatencyMillis: "maximum latency (ms)"
}
