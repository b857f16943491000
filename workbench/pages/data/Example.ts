/** The example that a run without anomalies shows: one value, from its write to a read that returns it. */
import { same, toNumber } from "../../data/JsonValue.ts"
import * as Evidence from "../../explain/Evidence.ts"
import { type Call, calls, nodeName, type Operation } from "../../record/History.ts"
import type { Written } from "../../workloads/Workload.ts"

/**
 * Prefers a read at another node. Without a value that is written and read, as for echo, it shows the first operations.
 * Undefined if no operation succeeds in the beginning of the run.
 */
export const make = (run: Evidence.Setting): Evidence.Evidence | undefined => {
  const setting = beginningOf(run)
  const done = calls(setting.history).filter(({ completion }) => completion?.type === "ok")
  const nodeOf = ({ invocation }: Call) => nodeName(invocation, setting)
  const after = (first: Call) => done.filter((call) => call !== first && call.invocation.time >= first.completion!.time)
  const follow = (least: number, isElsewhere: boolean) => {
    for (const write of done) {
      for (const written of valuesOf(setting, write).filter(({ value }) => toNumber(value) >= least)) {
        const read = after(write).find(
          (each) => (nodeOf(each) !== nodeOf(write)) === isElsewhere && returns(each.completion!, written)
        )
        if (read !== undefined) {
          return Evidence.example([write, read], setting, written)
        }
      }
    }
    return undefined
  }
  const [first] = done
  return (
    follow(distinctive, true) ??
    follow(1, true) ??
    follow(1, false) ??
    (first && Evidence.example([first, ...after(first).slice(0, 1)], setting))
  )
}

/** Smaller numbers are hard to tell from the counts and indexes in messages, and 0 from a node's initial state. */
const distinctive = 10

/** The values that an operation writes, or the amount that it adds. */
const valuesOf = ({ workload }: Evidence.Setting, { invocation }: Call): ReadonlyArray<Written> =>
  (workload.written ?? workload.rewritten)?.(invocation) ?? [{ value: workload.added?.(invocation) }]

/** Whether an operation returned a value: in a counter's total, a set, a register, a transaction, or a poll of logs. */
const returns = ({ f, value: result }: Operation, { key, value }: Written): boolean => {
  const holds = (read: unknown) => [read].flat().some((each) => same(each, value))
  if (!Array.isArray(result)) {
    return f === "read" && toNumber(result) >= toNumber(value)
  }
  if (f === "read") {
    return key === undefined ? holds(result) : same(result[0], key) && holds(result[1])
  }
  return result.some((step) => {
    const [kind, first, second] = Array.isArray(step) ? step : []
    const records: unknown = Object(first)[String(key)]
    return Array.isArray(records)
      ? records.some(([, record]) => holds(record))
      : kind === "r" && same(first, key) && holds(second)
  })
}

/** The beginning of a long run, which is enough for an example. Every run has a report, so this has to be quick. */
const beginningOf = (run: Evidence.Setting): Evidence.Setting => {
  const { history, journal = [], originNanos = 0 } = run
  const end = history[entriesOfBeginning]
  return end === undefined
    ? run
    : {
        ...run,
        history: history.slice(0, entriesOfBeginning),
        journal: journal.filter(({ timeNanos }) => timeNanos - originNanos < end.time)
      }
}

/** The number of entries of a history that count as its beginning. */
const entriesOfBeginning = 500
