/** The results of a run by our checkers or Maelstrom's, its key figures, and the limits on these figures. */
import { Option, Record, Schema } from "effect"
import { Results } from "../checkers/Composite.ts"
import type { Quantiles } from "../checkers/Latency.ts"
import type * as JepsenKeys from "../record/JepsenKeys.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { type WorkloadName, type WorkloadResults, workloads } from "../workloads/Workloads.ts"

/** The results of each checker, by name. */
export type RunResults = ResultsOf<WorkloadResults>

type ResultsOf<Workload> = ReturnType<typeof Results<Workload>>["Type"]

/** The schema for the results of a workload. It encodes them under Maelstrom's keys. */
export const resultsOf = (workload: WorkloadName): JepsenKeys.Results<RunResults> =>
  Results(workloads[workload].results as JepsenKeys.Results<WorkloadResults>)

/** The figures by which runs are compared. Undefined if the workload has no such figure. */
export interface Figures {
  /** Messages between servers, and their characters, for each client operation. */
  readonly serverMessagesPerOperation: number | undefined
  readonly serverCharactersPerOperation: number | undefined
  /** Milliseconds from the acknowledgement of a value to the last read that lacks it. */
  readonly stableLatencyMillis: Quantiles | undefined
  /** Milliseconds of successful operations, by function. */
  readonly operationLatencyMillis: { readonly [f: string]: Quantiles }
  /** The fraction of successful operations, without those that cannot succeed, such as the `crash` of a client. */
  readonly okFraction: number | undefined
}

export const figures = (name: WorkloadName, results: RunResults): Figures => figuresOf(workloads[name], results)

/** The key figures of a run of any workload, including custom workloads. */
export const figuresOf = (
  { neverSucceeds = [], stableLatency }: Pick<AnyWorkload, "neverSucceeds" | "stableLatency">,
  { availability, net, perf, stats, workload }: ResultsOf<any>
): Figures => {
  const byFunction = (perf !== undefined && "latencyGraph" in perf && perf.latencyGraph.byF) || {}
  const servers = net !== undefined && "servers" in net ? net.servers : undefined
  return {
    serverMessagesPerOperation: servers?.msgsPerOp,
    serverCharactersPerOperation: servers?.charsPerOp,
    stableLatencyMillis: workload && stableLatency?.(workload),
    operationLatencyMillis: Object.fromEntries(
      Object.entries(byFunction).flatMap(([f, { outcomes }]) => (outcomes["ok"] ? [[f, outcomes["ok"]]] : []))
    ),
    okFraction:
      fractionWithout(neverSucceeds, stats) ??
      (availability !== undefined && "okFraction" in availability ? availability.okFraction : undefined)
  }
}

/** Maelstrom's fraction counts these functions as failures. Undefined if the run has none of them, or no others. */
const fractionWithout = (functions: ReadonlyArray<string>, stats: ResultsOf<any>["stats"]): number | undefined => {
  if (stats === undefined || !("byF" in stats)) {
    return undefined
  }
  const leftOut = functions.reduce((sum, f) => sum + (stats.byF[f]?.count ?? 0), 0)
  return leftOut > 0 && leftOut < stats.count ? stats.okCount / (stats.count - leftOut) : undefined
}

/**
 * - `serverMessagesPerOperation`: messages between servers for each client operation.
 * - `medianLatencyMillis`, `maximumLatencyMillis`: the time from the acknowledgement of a value to the last read
 *   that lacks it.
 */
export const Limits = Schema.Struct({
  serverMessagesPerOperation: Schema.Number,
  medianLatencyMillis: Schema.Number,
  maximumLatencyMillis: Schema.Number
})
export interface Limits extends Schema.Schema.Type<typeof Limits> {}

export type LimitId = keyof Limits

/** A limit and the measured figure. A run without that figure fails the limit. */
export const LimitResult = Schema.Struct({
  id: Schema.Literals(Record.keys(Limits.fields)),
  limit: Schema.Number,
  measured: Schema.optional(Schema.Number),
  ok: Schema.Boolean
})
export interface LimitResult extends Schema.Schema.Type<typeof LimitResult> {}

type MeasuredFigures = Pick<Figures, "serverMessagesPerOperation"> & {
  readonly stableLatencyMillis: { readonly median: number; readonly maximum: number } | undefined
}

/** Adds limits to the verdict of the checkers: a run passes if it is valid and within all of them. */
export const withinLimits = (
  isValid: boolean,
  limits: Partial<Limits> | undefined,
  { serverMessagesPerOperation, stableLatencyMillis }: MeasuredFigures
): { readonly valid: boolean; readonly limits: ReadonlyArray<LimitResult> } => {
  const measured = {
    serverMessagesPerOperation,
    medianLatencyMillis: stableLatencyMillis?.median,
    maximumLatencyMillis: stableLatencyMillis?.maximum
  }
  const checked = Record.keys(Limits.fields).flatMap((id) => {
    const limit = limits?.[id]
    const ok = limit !== undefined && (measured[id] ?? Number.POSITIVE_INFINITY) < limit
    return limit === undefined ? [] : [{ id, limit, measured: measured[id], ok }]
  })
  return { valid: isValid && checked.every(({ ok }) => ok), limits: checked }
}

export const limitsOf = (checked: ReadonlyArray<LimitResult>): Limits | undefined =>
  Option.getOrUndefined(
    Schema.decodeUnknownOption(Limits)(Object.fromEntries(checked.map(({ id, limit }) => [id, limit])))
  )

/** The size of a run: the numbers of nodes, of client operations in the main phase, and of faults. */
export const Size = Schema.Struct({ nodes: Schema.Int, operations: Schema.Int, faults: Schema.Int })
export interface Size extends Schema.Schema.Type<typeof Size> {}
