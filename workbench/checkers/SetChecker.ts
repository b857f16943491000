/**
 * Checks the `broadcast` and `g-set` workloads: no acknowledged value may be lost.
 *
 * After `maelstrom.workload.broadcast` and `jepsen.checker/set-full`.
 */
import { Schema } from "effect"
import { Quantiles, quantiles } from "./Latency.ts"
import * as Verdict from "./Verdict.ts"
import { type Checker, type CheckOptions, Validity } from "./Verdict.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { found } from "./findings/Finding.ts"
import { type ClientOperation, type History, nodeName, pairs } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import { JepsenOperation } from "../record/JepsenKeys.ts"
import { order, untyped } from "../data/JsonValue.ts"
import { follow, outcomeOf, type SetElement } from "./SetReads.ts"

/** `add` is the workload's name for adding a value. For lost values and for warnings, see `SetReads.ts`. */
export const checker =
  (add: string): Checker<Results> =>
  (history, options) => {
    const { elements, warnings } = follow(history, add, options)
    const results = resultsOf(history, elements, add)
    const anomalies =
      results.validity === "unknown" ? [found({ kind: "never-read" })] : losses(history, elements, add, options)
    return Verdict.make(results, { anomalies, warnings })
  }

const losses = (
  history: History,
  elements: ReadonlyArray<SetElement>,
  add: string,
  options: CheckOptions
): ReadonlyArray<Verdict.Anomaly> => {
  const counterparts = pairs(history)
  const byLooks = new Map<ClientOperation, ReadonlyMap<string, unknown>>()
  /** The element of a read that equals the value except for its JSON type, as `"0"` for `0`. */
  const lookalike = (read: ClientOperation | undefined, value: unknown): unknown =>
    read && getOrInsert(byLooks, read, () => looksOf(read)).get(untyped(value))
  return having(elements, "lost").map(({ value, ...element }) => {
    const [known, lastAbsent] = [
      history[element.known] as ClientOperation,
      history[element.lastAbsent] as ClientOperation
    ]
    const read = counterparts.get(lastAbsent)
    const proof = { known: known.index, wasAcknowledged: known.f === add, began: lastAbsent.index }
    return found(
      { kind: "lost", node: nodeName(lastAbsent, options), value, ...proof, alike: lookalike(read, value) },
      [known, lastAbsent, ...(read === undefined ? [] : [read])],
      { about: value }
    )
  })
}

const looksOf = ({ value }: ClientOperation): ReadonlyMap<string, unknown> =>
  new Map((Array.isArray(value) ? value : []).map((element: unknown) => [untyped(element), element]))

const ElementSummary = JepsenKeys.struct({
  element: Schema.Unknown,
  outcome: Schema.Literals(["stable", "lost", "never-read"]),
  stableLatency: Schema.NullOr(Schema.Number),
  lostLatency: Schema.NullOr(Schema.Number),
  known: Schema.NullOr(JepsenOperation),
  lastAbsent: Schema.NullOr(JepsenOperation)
})

/** Latencies are milliseconds from an element's first proof until it was last absent (stable) or present (lost). */
export const Results = JepsenKeys.struct({
  validity: Validity,
  attemptCount: Schema.Int,
  stableCount: Schema.Int,
  lostCount: Schema.Int,
  lost: Schema.Array(Schema.Unknown),
  neverReadCount: Schema.Int,
  neverRead: Schema.Array(Schema.Unknown),
  staleCount: Schema.Int,
  stale: Schema.Array(Schema.Unknown),
  worstStale: Schema.Array(ElementSummary),
  stableLatencies: Schema.optionalKey(Quantiles),
  lostLatencies: Schema.optionalKey(Quantiles),
  duplicatedCount: Schema.Int,
  duplicated: Schema.Record(Schema.String, Schema.Unknown)
})
export interface Results extends Schema.Schema.Type<typeof Results> {}

/** Summarises the elements. Jepsen prints operations with `add` as the name for adding an element. */
const resultsOf = (history: History, all: ReadonlyArray<SetElement>, add: string): Results => {
  const sorted = all.toSorted((left, right) => order(left.value, right.value))
  const [stable, lost, neverRead] = [having(sorted, "stable"), having(sorted, "lost"), having(sorted, "never-read")]
  const milliseconds = (known: number, last: number): number =>
    last < 0 ? 0 : Math.floor(Math.max(0, history[last]!.time + 1 - history[known]!.time) / 1e6)
  const stableLatency = ({ known, lastAbsent }: SetElement): number => milliseconds(known, lastAbsent)
  const lostLatency = ({ known, lastPresent }: SetElement): number => milliseconds(known, lastPresent)
  const stale = stable.filter((element) => stableLatency(element) > 0)
  const worst = stale.toSorted((left, right) => stableLatency(left) - stableLatency(right)).slice(-worstCount)
  const printed = (index: number) => ({ ...history[index]!, ...(history[index]!.f === add && { f: "add" }) })
  return {
    // Without a stable element, nothing was tested.
    validity: lost.length > 0 ? false : stable.length > 0 || "unknown",
    attemptCount: all.length,
    stableCount: stable.length,
    lostCount: lost.length,
    lost: lost.map(({ value }) => value),
    neverReadCount: neverRead.length,
    neverRead: neverRead.map(({ value }) => value),
    staleCount: stale.length,
    stale: stale.map(({ value }) => value),
    worstStale: worst.toReversed().map((element) => ({
      element: element.value,
      outcome: "stable",
      stableLatency: stableLatency(element),
      lostLatency: null,
      known: printed(element.known),
      lastAbsent: printed(element.lastAbsent)
    })),
    ...(stable.length > 0 && { stableLatencies: quantiles(stable.map(stableLatency)) }),
    ...(lost.length > 0 && { lostLatencies: quantiles(lost.map(lostLatency)) }),
    // Jepsen looks for elements that a read contains less than once, so it never finds a duplicate.
    duplicatedCount: 0,
    duplicated: {}
  }
}

const worstCount = 8

const having = (elements: ReadonlyArray<SetElement>, outcome: ReturnType<typeof outcomeOf>) =>
  elements.filter((element) => outcomeOf(element) === outcome)
