/** Sets of integers as ascending, disjoint, inclusive ranges that do not touch. */

type IntegerRange = readonly [lower: number, upper: number]

export type IntegerRanges = ReadonlyArray<IntegerRange>

export const of = (value: number): IntegerRanges => [[value, value]]

export const contains = (ranges: IntegerRanges, value: unknown): boolean =>
  typeof value === "number" &&
  Number.isInteger(value) &&
  ranges.some(([lower, upper]) => lower <= value && value <= upper)

/**
 * The union of the set and the set shifted by `delta`: the sums that are possible after an addition that may or may not
 * have taken place. Takes time linear in the number of ranges, which the span of the set limits.
 */
export const withShifted = (ranges: IntegerRanges, delta: number): IntegerRanges => {
  if (delta === 0) {
    return ranges
  }
  const shifted = ranges.map(([lower, upper]): IntegerRange => [lower + delta, upper + delta])
  const merged: Array<[lower: number, upper: number]> = []
  // Sorting two sorted lists is linear.
  for (const [lower, upper] of [...ranges, ...shifted].toSorted(([left], [right]) => left - right)) {
    const last = merged.at(-1)
    if (last !== undefined && lower <= last[1] + 1) {
      last[1] = Math.max(last[1], upper)
    } else {
      merged.push([lower, upper])
    }
  }
  return merged
}
