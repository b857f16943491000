/**
 * A sum does not show which additions it includes, so additions that may be lost would hide the loss of any other. The
 * clients therefore keep four sums in the digits of one counter. Each sum only grows, even in a PN-counter.
 */
import type { History } from "../../record/History.ts"

/** The additions that each digit sums up, the lowest digit first. Additions are at risk if their node will crash. */
export const names = ["additions at risk", "subtractions at risk", "safe additions", "safe subtractions"]

/** The sums of a run stay far below this, and four digits fit into an exact integer. */
const base = 2 ** 13

/** Moves an addition to its digit. */
export const place = (delta: number, isAtRisk: boolean): number =>
  delta * base ** ((isAtRisk ? 0 : 2) + (delta < 0 ? 1 : 0))

/** One digit of an addition or of a total, without the sign of subtractions. */
export const at = (digit: number, total: number): number => {
  const [own, higher] = [digit, digit + 1].map((power) => Math.round(total / base ** power))
  // Adding 0 turns -0 into 0.
  return (digit % 2 === 0 ? 1 : -1) * (own! - higher! * base) + 0
}

/** A history of a grow-only counter for each digit. */
export const split = (history: History): ReadonlyArray<History> =>
  names.map((_, digit) =>
    history.map((entry) => (typeof entry.value === "number" ? { ...entry, value: at(digit, entry.value) } : entry))
  )
