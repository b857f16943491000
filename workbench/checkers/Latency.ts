/** Latencies and completion rates of operations: the figures behind Jepsen's graphs. */
import { Record, Schema } from "effect"
import { type Call, calls, type ClientOperation, completions, type History } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import { Validity } from "./Verdict.ts"
import * as Verdict from "./Verdict.ts"

/** Computes latencies and rates. Every history is valid. After `jepsen.checker/perf`. */
export const check = (history: History): Verdict.Verdict<Results> =>
  Verdict.make({
    validity: true,
    latencyGraph: { validity: true, byF: latencies(calls(history)) },
    rateGraph: { validity: true, byF: rates(completions(history)) }
  })

/** The width of the time windows in Jepsen's graphs, in seconds. */
const windowOfLatencies = 30
const windowOfRates = 10

const latencies = (all: ReadonlyArray<Call>) => {
  const ended = all.flatMap(({ completion, invocation: { f, time } }) =>
    completion === undefined ? [] : { f, time, type: completion.type, milliseconds: (completion.time - time) / 1e6 }
  )
  const quantilesOf = (some: typeof ended) => quantiles(some.map(({ milliseconds }) => milliseconds))
  return by("f", ended, (ofFunction) => ({
    outcomes: by("type", ofFunction, quantilesOf),
    windows: middles(ofFunction, windowOfLatencies, quantilesOf)
  }))
}

const rates = (ended: ReadonlyArray<ClientOperation>) =>
  by("f", ended, (ofFunction) =>
    by("type", ofFunction, (alike) => middles(alike, windowOfRates, ({ length }) => length / windowOfRates))
  )

type Timed = Pick<ClientOperation, "f" | "type" | "time">

/** Summarises the operations of each function or type. */
const by = <A extends Timed, B>(field: "f" | "type", all: ReadonlyArray<A>, summary: (group: Array<A>) => B) =>
  Record.fromEntries(
    Array.from(
      Map.groupBy(all, ({ [field]: name }) => name),
      ([name, group]) => [name, summary(group)]
    )
  )

/** Summarises the operations of each window, with its middle. As in Jepsen, empty windows are left out. */
const middles = <A extends Timed, B>(all: ReadonlyArray<A>, width: number, summary: (group: Array<A>) => B) =>
  [...Map.groupBy(all, ({ time }) => Math.floor(time / 1e9 / width))]
    .toSorted(([left], [right]) => left - right)
    .map(([window, group]) => [window * width + width / 2, summary(group)] as const)

/**
 * The quantiles of a non-empty sample by the nearest rank, as Jepsen computes them. The quantile `q` is the value at
 * index `⌊n·q⌋` of the sorted sample, so it is always a value of the sample.
 */
export const quantiles = (sample: ReadonlyArray<number>): Quantiles => {
  const sorted = new Float64Array(sample).toSorted()
  const at = (point: number) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * point))] ?? Number.NaN
  return { minimum: at(0), median: at(0.5), p95: at(0.95), p99: at(0.99), maximum: at(1) }
}

/** A distribution at the points that Jepsen reports. */
export const Quantiles = JepsenKeys.struct(
  {
    minimum: Schema.Number,
    median: Schema.Number,
    p95: Schema.Number,
    p99: Schema.Number,
    maximum: Schema.Number
  },
  { keys: { minimum: "0", median: "0.5", p95: "0.95", p99: "0.99", maximum: "1" } }
)
export interface Quantiles extends Schema.Schema.Type<typeof Quantiles> {}

/** The middle of a window in seconds, and the figures for it. */
const windowOf = <A extends Schema.Constraint>(content: A) => Schema.Tuple([Schema.Number, content])

/** A record by the outcome of operations: `ok`, `fail` or `info`. */
const byOutcome = <A extends Schema.Constraint>(content: A) => Schema.Record(Schema.String, content)

/** Latencies in milliseconds. */
const FunctionLatencies = JepsenKeys.struct(
  { outcomes: byOutcome(Quantiles), windows: Schema.Array(windowOf(Quantiles)) },
  { spread: "outcomes" }
)

/**
 * - `latencyGraph`: quantiles of the latency in milliseconds by function and outcome, and by function and window.
 * - `rateGraph`: mean completions per second by function, outcome and window.
 *
 * Maelstrom has pictures in place of `byF`.
 */
export const Results = JepsenKeys.struct({
  validity: Validity,
  latencyGraph: JepsenKeys.struct({
    validity: Validity,
    byF: Schema.optionalKey(Schema.Record(Schema.String, FunctionLatencies))
  }),
  rateGraph: JepsenKeys.struct({
    validity: Validity,
    byF: Schema.optionalKey(Schema.Record(Schema.String, byOutcome(Schema.Array(windowOf(Schema.Number)))))
  })
})
export interface Results extends Schema.Schema.Type<typeof Results> {}
