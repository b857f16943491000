/** Measures runs by the figures that strategies are compared by. */
import { Record, Struct } from "effect"
import { type TestReport, type VerdictWord, verdict } from "../../../plan/TestReport.ts"
import * as Figures from "../../../run/Figures.ts"

/** The measurement of a strategy, as printed by `--json`. A figure that the run does not have is null. */
export interface Measurement {
  readonly challenge: string | null
  readonly strategy: string
  readonly seed: number | null
  readonly verdict: VerdictWord
  /** Messages between servers, and the characters in them, for each operation of a client. */
  readonly messagesPerOperation: number | null
  readonly charactersPerOperation: number | null
  readonly latencyMillis: LatencyMillis | null
  /** The fraction of operations that succeeded. */
  readonly availability: number | null
  /** The challenges whose limits are met. */
  readonly within: ReadonlyArray<string>
  /** Whether no other correct run has both fewer messages and a lower median latency, see `ParetoFrontier`. */
  readonly frontier: boolean
}

/**
 * `stable`: from a value's acknowledgement to the last read without it. `operation`: of successful operations, of the
 * slowest kind if there are several.
 */
export interface LatencyMillis {
  readonly kind: "stable" | "operation"
  readonly median: number
  readonly p99: number
  readonly maximum: number
}

export interface Result {
  readonly name: string
  readonly report: TestReport
}

/** Measures all runs, sorted by messages. */
export const compare = (
  results: ReadonlyArray<Result>,
  limits: { readonly [challenge: string]: Figures.Limits }
): ReadonlyArray<Measurement> => {
  const measured = results.map((result) => measure(result, limits))
  const best = new Set(frontier(measured.flatMap(pointOf)).map(({ name }) => name))
  return measured
    .toSorted(
      (a, b) =>
        (a.messagesPerOperation ?? Infinity) - (b.messagesPerOperation ?? Infinity) ||
        (a.latencyMillis?.median ?? Infinity) - (b.latencyMillis?.median ?? Infinity)
    )
    .map((figures) => Object.assign(figures, { frontier: best.has(figures.strategy) }))
}

/** Whether a run has no bug. A comparison also ranks correct strategies that miss a limit. */
export const isCorrect = (verdict: VerdictWord): boolean => verdict === "valid" || verdict === "over limit"

const pointOf = ({ latencyMillis, messagesPerOperation, strategy, verdict }: OwnMeasurement) =>
  isCorrect(verdict) && latencyMillis !== null && messagesPerOperation !== null
    ? [{ name: strategy, messages: messagesPerOperation, latency: latencyMillis.median }]
    : []

/** The part of a measurement that does not depend on other runs. */
type OwnMeasurement = Omit<Measurement, "frontier">

const measure = (
  { name, report }: Result,
  limits: { readonly [challenge: string]: Figures.Limits }
): OwnMeasurement => {
  const figures = Figures.figures(report.workload, report.results)
  const latencyMillis = latencyOf(figures)
  return {
    challenge: report.challenge,
    strategy: name,
    seed: report.seed,
    verdict: verdict(report),
    messagesPerOperation: figures.serverMessagesPerOperation ?? null,
    charactersPerOperation: figures.serverCharactersPerOperation ?? null,
    latencyMillis,
    availability: figures.okFraction ?? null,
    within: Record.toEntries(limits).flatMap(([id, limit]) => {
      const measured = { ...figures, stableLatencyMillis: latencyMillis ?? undefined }
      return Figures.withinLimits(report.valid, limit, measured).valid ? [id] : []
    })
  }
}

const latencyOf = ({ operationLatencyMillis, stableLatencyMillis }: Figures.Figures): LatencyMillis | null => {
  const [slowest] = Object.values(operationLatencyMillis).toSorted((left, right) => right.median - left.median)
  const quantiles = stableLatencyMillis ?? slowest
  const kind = stableLatencyMillis === undefined ? "operation" : "stable"
  return quantiles === undefined ? null : { kind, ...Struct.pick(quantiles, ["median", "p99", "maximum"]) }
}

/** Two figures, where less is better. */
export interface Point {
  readonly messages: number
  readonly latency: number
}

/**
 * The Pareto frontier: the points for which no other point is at least as good in both figures and better in one. Keeps
 * the order.
 */
export const frontier = <P extends Point>(points: ReadonlyArray<P>): ReadonlyArray<P> =>
  points.filter((point) => !points.some((other) => dominates(other, point)))

const dominates = (a: Point, b: Point): boolean =>
  a.messages <= b.messages && a.latency <= b.latency && (a.messages < b.messages || a.latency < b.latency)
