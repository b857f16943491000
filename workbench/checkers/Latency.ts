/** Latencies and completion rates of operations: the figures behind Jepsen's graphs. */
import { Record, Schema } from "effect"
import { type ClientOperation, completions, type History, invocations, pairs } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import { Validity } from "./Verdict.ts"
import * as Verdict from "./Verdict.ts"

/** Computes latencies and rates. Every history is valid. After `jepsen.checker/perf`. */
export const check = (history: History): Verdict.Verdict<Results> =>
  Verdict.make({
    validity: true,
    latencyGraph: { validity: true, byF: latencies(history) },
    rateGraph: { validity: true, byF: rates(completions(history)) }
  })

/** The width of the time windows in Jepsen's graphs, in seconds. */
const windowOfLatencies = 30
const windowOfRates = 10

const latencies = (history: History) => {
  const counterparts = pairs(history)
  const completionOf = (invocation: ClientOperation): ClientOperation => counterparts.get(invocation)!
  const quantilesOf = (some: ReadonlyArray<ClientOperation>): Quantiles =>
    quantiles(some.map((invocation) => (completionOf(invocation).time - invocation.time) / 1e6))
  const ended = invocations(history).filter((invocation) => counterparts.get(invocation) !== undefined)
  return by(ended, functionOf, (ofFunction) => ({
    outcomes: by(ofFunction, (invocation) => completionOf(invocation).type, quantilesOf),
    windows: middles(ofFunction, windowOfLatencies, quantilesOf)
  }))
}

const rates = (ended: ReadonlyArray<ClientOperation>) =>
  by(ended, functionOf, (ofFunction) =>
    by(ofFunction, typeOf, (alike) => middles(alike, windowOfRates, ({ length }) => length / windowOfRates))
  )

const functionOf = ({ f }: ClientOperation): string => f
const typeOf = ({ type }: ClientOperation): string => type

type Summary<A> = (group: ReadonlyArray<ClientOperation>) => A

/** Summarises the operations of each name. */
const by = <A>(all: ReadonlyArray<ClientOperation>, nameOf: (entry: ClientOperation) => string, summary: Summary<A>) =>
  Record.fromEntries(Array.from(groups(all, nameOf), ([name, group]) => [name, summary(group)]))

/** Summarises the operations of each window, with its middle. As in Jepsen, empty windows are left out. */
const middles = <A>(all: ReadonlyArray<ClientOperation>, width: number, summary: Summary<A>) =>
  [...groups(all, ({ time }) => Math.floor(time / 1e9 / width))]
    .toSorted(([left], [right]) => left - right)
    .map(([window, group]) => [window * width + width / 2, summary(group)] as const)

/** Like `Map.groupBy`, but a million operations that all have the same key are not copied. */
const groups = <K>(
  all: ReadonlyArray<ClientOperation>,
  keyOf: (entry: ClientOperation) => K
): ReadonlyMap<K, ReadonlyArray<ClientOperation>> => {
  const first = all[0] && keyOf(all[0])
  return first !== undefined && all.every((entry) => keyOf(entry) === first)
    ? new Map([[first, all]])
    : Map.groupBy(all, keyOf)
}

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
