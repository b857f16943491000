/**
 * Checks the `broadcast` and `g-set` workloads: no acknowledged value may be lost. Follows every value of a growing set
 * through all reads, and decides whether it is stable, stale or lost.
 *
 * After `maelstrom.workload.broadcast` and `jepsen.checker/set-full`.
 */
import { Schema } from "effect"
import { Quantiles, quantiles } from "../checkers/Latency.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { type Checker, type CheckOptions, Validity } from "../checkers/Verdict.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
import { found } from "../findings/Finding.ts"
import { type ClientOperation, type History, nodeName, pairs } from "../history/History.ts"
import * as JepsenKeys from "../json/JepsenKeys.ts"
import { JepsenOperation } from "../json/JepsenKeys.ts"
import { order, untyped } from "../json/JsonValue.ts"
import { follow, type Timeline } from "./SetReads.ts"

/**
 * An acknowledged value is lost if the last read lacks it. `add` is the workload's name for adding a value. For the
 * warnings see `SetReads.ts`.
 */
export const checker =
  (add: string): Checker<Results> =>
  (history, options) => {
    const reads = follow(history, add, options)
    const elements = reads.timelines.map(conclude)
    const results = resultsOf(elements, add)
    return Verdict.make(results, {
      anomalies:
        results.validity === "unknown" ? [found({ kind: "never-read" })] : losses(history, elements, add, options),
      warnings: reads.warnings((value) => elements[value]!.outcome === "lost")
    })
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
  return elements.flatMap(({ value, outcome, known, lastAbsent }) => {
    if (outcome !== "lost" || known === undefined || lastAbsent === undefined) {
      return []
    }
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

const Outcome = Schema.Literals(["stable", "lost", "never-read"])

const ElementSummary = JepsenKeys.struct({
  element: Schema.Unknown,
  outcome: Outcome,
  stableLatency: Schema.NullOr(Schema.Number),
  lostLatency: Schema.NullOr(Schema.Number),
  known: Schema.NullOr(JepsenOperation),
  lastAbsent: Schema.NullOr(JepsenOperation)
})
interface ElementSummary extends Schema.Schema.Type<typeof ElementSummary> {}

/**
 * Latencies are in milliseconds, from when an element was first known until it was last absent (stable) or present
 * (lost).
 */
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

/**
 * An element that a client tried to add.
 *
 * - `outcome`: `stable` if the last read has it; `lost` if the last read lacks it although it began after the element
 *   was known; `never-read` if the history does not tell.
 * - `latency`: milliseconds from when it was known until it was last absent (stable) or present (lost).
 */
export interface SetElement extends Timeline {
  readonly outcome: typeof Outcome.Type
  readonly latency: number | undefined
}

/** Decides what became of an element. */
export const conclude = (timeline: Timeline): SetElement => {
  const { known, lastAbsent, lastPresent } = timeline
  const [present, absent] = [lastPresent?.index ?? -1, lastAbsent?.index ?? -1]
  if (known !== undefined && absent < present) {
    return { ...timeline, outcome: "stable", latency: milliseconds(known, lastAbsent) }
  }
  // A read that lacks a known element may have taken place before the addition, if it was invoked before that.
  return known !== undefined && known.index < absent
    ? { ...timeline, outcome: "lost", latency: milliseconds(known, lastPresent) }
    : { ...timeline, outcome: "never-read", latency: undefined }
}

/** Summarises the elements. Jepsen prints operations with `add` as the name for adding an element. */
export const resultsOf = (all: ReadonlyArray<SetElement>, add: string): Results => {
  const sorted = all.toSorted((left, right) => order(left.value, right.value))
  const having = (outcome: SetElement["outcome"]) => sorted.filter((element) => element.outcome === outcome)
  const [stable, lost, neverRead] = [having("stable"), having("lost"), having("never-read")]
  const stale = stable.filter(({ latency = 0 }) => latency > 0)
  return {
    validity: validity(all),
    attemptCount: all.length,
    stableCount: stable.length,
    lostCount: lost.length,
    lost: lost.map(({ value }) => value),
    neverReadCount: neverRead.length,
    neverRead: neverRead.map(({ value }) => value),
    staleCount: stale.length,
    stale: stale.map(({ value }) => value),
    worstStale: worst(stale).map((element) => summary(element, add)),
    ...(stable.length > 0 && { stableLatencies: latencies(stable) }),
    ...(lost.length > 0 && { lostLatencies: latencies(lost) }),
    // Jepsen looks for elements that a read has less than once, so it never finds a duplicate.
    duplicatedCount: 0,
    duplicated: {}
  }
}

/** Lost elements make a run invalid. Without a stable element, nothing was tested. */
const validity = (all: ReadonlyArray<SetElement>): Validity => {
  if (all.some(({ outcome }) => outcome === "lost")) {
    return false
  }
  return all.some(({ outcome }) => outcome === "stable") ? true : "unknown"
}

const milliseconds = (known: ClientOperation, last: ClientOperation | undefined): number =>
  last === undefined ? 0 : Math.floor(Math.max(0, last.time + 1 - known.time) / 1e6)

const worstCount = 8

const worst = (stale: ReadonlyArray<SetElement>): ReadonlyArray<SetElement> =>
  stale
    .toSorted((left, right) => (left.latency ?? 0) - (right.latency ?? 0))
    .toReversed()
    .slice(0, worstCount)

const summary = ({ value, outcome, latency, known, lastAbsent }: SetElement, add: string): ElementSummary => ({
  element: value,
  outcome,
  stableLatency: outcome === "stable" ? (latency ?? null) : null,
  lostLatency: outcome === "lost" ? (latency ?? null) : null,
  known: printed(known, add),
  lastAbsent: printed(lastAbsent, add)
})

const printed = (operation: ClientOperation | undefined, add: string) =>
  operation === undefined ? null : { ...operation, f: operation.f === add ? "add" : operation.f }

const latencies = (of: ReadonlyArray<SetElement>) => quantiles(of.map(({ latency }) => latency ?? 0))
