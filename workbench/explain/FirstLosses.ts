/** Counts, for each fault, the missing values whose first lost message was dropped by that fault. */
import { Schema } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import { canonical } from "../data/JsonValue.ts"
import type { FaultInForce } from "../record/FaultsInForce.ts"
import { arrival } from "../record/Replies.ts"
import { isBetweenServers, type Traced } from "../record/Trace.ts"
import type { Written } from "../workloads/Workload.ts"
import type { Run } from "./IndexedRun.ts"
import * as ValuesInMessages from "./ValuesInMessages.ts"

/** A fault with its duration, and the number of values that were first lost during that fault. */
export const CountedFault = Schema.Struct({
  fault: Schema.String,
  from: Schema.Number,
  to: Schema.optionalKey(Schema.Number),
  count: Schema.Int
})

/** The counts for each name of an anomaly. Only anomalies that are about a single value are counted. */
export const byName = (
  run: Run,
  anomalies: ReadonlyArray<Anomaly>
): ReadonlyMap<string, ReadonlyArray<typeof CountedFault.Type>> => {
  const values = run.periods.length === 0 ? [] : valuesOf(run, anomalies)
  const faults = firstLosses(run, values)
  const losses = values.flatMap((value) => (faults.has(value) ? { name: value.name, fault: faults.get(value)! } : []))
  return new Map(
    Array.from(
      Map.groupBy(losses, ({ name }) => name),
      ([name, alike]) => [name, counted(alike.map(({ fault }) => fault))]
    )
  )
}

/** The value that the anomaly called `name` is about, with the request that brought it to a node. */
interface Value extends Written {
  readonly name: string
  readonly request: Traced
}

const textOf = ({ key, value }: Written): string => canonical([key, value])

const valuesOf = (run: Run, anomalies: ReadonlyArray<Anomaly>): ReadonlyArray<Value> => {
  const { callAt, calls, requestsOf, workload } = run
  const writtenBy = ({ invocation }: Run["calls"][number]) => workload.written?.(invocation) ?? []
  const writers = new Map(calls.flatMap((call) => writtenBy(call).map((written) => [textOf(written), call] as const)))
  return anomalies.flatMap(({ about, finding, name, operations }) => {
    const named = new Set(operations.flatMap(({ index }) => callAt(index) ?? []))
    const [only, ...others] = about === undefined ? [...named].flatMap(writtenBy) : [{ value: about }]
    const writer = only && others.length === 0 ? writers.get(textOf(only)) : undefined
    const request = writer && finding?.kind !== "endless-messages" ? requestsOf(writer)[0] : undefined
    return request === undefined ? [] : [{ ...only!, name, request }]
  })
}

/** For each value, the fault that dropped the first lost message with which a server passed the value on. */
const firstLosses = (
  { calls, trace, workload }: Run,
  values: ReadonlyArray<Value>
): ReadonlyMap<Value, FaultInForce> => {
  const faults = new Map<Value, FaultInForce>()
  if (values.length === 0) {
    return faults
  }
  const valuesIn = ValuesInMessages.finder(
    values,
    trace,
    calls.flatMap(({ invocation }) => workload.written?.(invocation) ?? [])
  )
  /** For each value that has not been lost yet, the time at which each server first received it. */
  const open = new Map(values.map((value) => [value, new Map([[value.request.message.dest, arrival(value.request)]])]))
  const faultOf = (traced: Traced): FaultInForce | undefined => {
    const fate = trace.fateOf(traced)
    return fate.kind === "lost" ? fate.fault : undefined
  }
  const all = trace.messages.filter(isBetweenServers)
  for (const traced of all.slice(0, all.findLastIndex(faultOf) + 1)) {
    const { dest, src } = traced.message
    for (const value of open.size === 0 ? [] : valuesIn(traced)) {
      const since = open.get(value)
      if (since === undefined || (since.get(src) ?? Infinity) > traced.sent) {
        continue
      }
      since.set(dest, Math.min(since.get(dest) ?? Infinity, arrival(traced)))
      const fault = faultOf(traced)
      if (fault !== undefined) {
        faults.set(value, fault)
        open.delete(value)
      }
    }
  }
  return faults
}

const counted = (faults: ReadonlyArray<FaultInForce>): ReadonlyArray<typeof CountedFault.Type> =>
  Array.from(Map.groupBy(faults, ({ from, name }) => `${name} ${from}`).values(), (alike) => {
    const { from, name, to } = alike[0]!
    return { fault: name, from, ...(to !== undefined && { to }), count: alike.length }
  })
