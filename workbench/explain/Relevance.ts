/**
 * Decides whether an anomaly is about the values that a node missed in a store. Nodes also keep locks, clocks and
 * statistics there, and missing one of those explains nothing. The format of values is unknown, so words are compared.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { toNumber } from "../data/JsonValue.ts"
import { entries } from "../record/History.ts"
import type { Run } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"

/** A node `had` one value, while the store held the value that it `missed`. */
interface Miss {
  readonly had: unknown
  readonly missed: unknown
}

/**
 * The index of the first stale read that the anomaly is about, or -1: the values differ in something that the proof's
 * operations mention, or a counter's total would have been right with the missed numbers.
 */
export const staleRead = ({ finding }: Anomaly, proof: Proof, misses: ReadonlyArray<Miss>): number => {
  const gains = misses.map(({ had, missed }) => sum(numbersIn(missed)) - sum(numbersIn(had)))
  const mends = (gain: number) =>
    finding?.kind === "final-read-unacceptable" &&
    finding.expected.some(
      ([low, high]) =>
        Number(low) - gain <= toNumber(finding.returned) && toNumber(finding.returned) <= Number(high) - gain
    )
  const isMentioned = mentionsOf(proof)
  return misses.findIndex(
    ({ had, missed }, at) =>
      differences(had, missed).some(isMentioned) || (gains[at] !== 0 && (mends(gains[at]!) || mends(sum(gains))))
  )
}

/**
 * Returns a check that the anomaly is about a `replaced` value, which its overwriter had last seen as `basis`. The
 * proof of a counter mentions no addition. There the total must not be too high, and the value must be a possible sum.
 * A total that went back needs a write that lowered the value.
 */
export const overwrite = ({ calls, workload: { added } }: Run, { finding }: Anomaly, proof: Proof) => {
  const amounts = calls.map(({ invocation }) => Number(added?.(invocation) ?? 0))
  const isTooHigh =
    finding?.kind === "final-read-unacceptable" &&
    amounts.every((amount) => amount >= 0) &&
    finding.expected.length > 0 &&
    finding.expected.every(([, high]) => toNumber(finding.returned) > Number(high))
  const [isMentioned, most] = [mentionsOf(proof), sum(amounts.map(Math.abs))]
  const counts = (word: string) => (added === undefined ? isMentioned(word) : !isTooHigh && Number(word) <= most)
  return (basis: unknown, replaced: unknown, written: unknown): boolean =>
    (finding?.kind !== "went-back" || sum(numbersIn(written)) < sum(numbersIn(replaced))) &&
    (differences(replaced, written).some(counts) || differences(basis, replaced).some(counts))
}

const mentionsOf = ({ calls }: Proof): ((word: string) => boolean) => {
  const words = new Set(calls.flatMap(entries).flatMap(({ value }) => JSON.stringify(value)?.match(/\w+/g) ?? []))
  return (word) => words.has(word)
}

/** The words that occur more often in one value than in the other. A name such as `n1-12` is one word. */
const differences = (one: unknown, other: unknown): ReadonlyArray<string> => {
  const counts = new Map<string, number>()
  for (const [value, step] of [
    [one, 1],
    [other, -1]
  ] as const) {
    JSON.stringify(value)
      ?.match(/\w[\w-]*/g)
      ?.forEach((word) => counts.set(word, (counts.get(word) ?? 0) + step))
  }
  return [...counts].flatMap(([word, count]) => (count === 0 ? [] : word))
}

/** The integers in the JSON of a value, including those in its strings. */
export const numbersIn = (value: unknown): ReadonlyArray<number> =>
  JSON.stringify(value)
    ?.match(/(?<![\w-])-?\d+\b/g)
    ?.map(Number) ?? []

const sum = (numbers: ReadonlyArray<number>): number => numbers.reduce((total, number) => total + number, 0)
