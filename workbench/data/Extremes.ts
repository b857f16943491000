/** The extremes of lists of any length. `Math.max(...list)` overflows the stack at about 120,000 elements. */

/** The largest number; negative infinity if there is none. */
export const maxOf = (numbers: ReadonlyArray<number>): number =>
  numbers.reduce((max, number) => Math.max(max, number), Number.NEGATIVE_INFINITY)

/** The smallest number; infinity if there is none. */
export const minOf = (numbers: ReadonlyArray<number>): number =>
  numbers.reduce((min, number) => Math.min(min, number), Number.POSITIVE_INFINITY)
