/** Sets of seeds, stored as ranges, and the division of a sweep into ranges of about a second of work each. */
import { Schema } from "effect"

export const Seeds = Schema.Struct({ first: Schema.Int, last: Schema.Int })
export interface Seeds extends Schema.Schema.Type<typeof Seeds> {}

/** Ranges in order, with a gap between any two. */
export const SeedSet = Schema.Array(Seeds)
export type SeedSet = typeof SeedSet.Type

/** Adds a range that does not overlap the set. */
export const add = (set: SeedSet, seeds: Seeds): SeedSet => {
  const joined: Array<Seeds> = []
  for (const range of [...set, seeds].toSorted((left, right) => left.first - right.first)) {
    const touching = joined.at(-1)?.last === range.first - 1 ? joined.pop() : undefined
    joined.push({ first: touching?.first ?? range.first, last: range.last })
  }
  return joined
}

export const has = (set: SeedSet, seed: number): boolean => set.some(({ first, last }) => first <= seed && seed <= last)

export const size = (set: SeedSet): number => set.reduce((sum, { first, last }) => sum + last - first + 1, 0)

/**
 * The sizes of the ranges of a sweep: from each `first` on, ranges have `size` seeds.
 *
 * The time per seed is known only after some have run, and drops while the program warms up. Ranges therefore grow, but
 * only beyond those already given out, so the sizes alone determine the range of every seed.
 */
export const Sizes = Schema.Array(Schema.Struct({ first: Schema.Int, size: Schema.Int }))
export type Sizes = typeof Sizes.Type

/** If all seeds of a range fail, the result still has to fit into one message. */
const maxSize = 2000

export const initialSizes = ({ first }: Seeds): Sizes => [{ first, size: 1 }]

/**
 * Makes ranges larger from the seed `from` on, if the measured time per seed allows at least twice the current size. No
 * range exceeds a hundredth of the sweep, so that the last ranges are spread over all workers.
 */
export const grownSizes = (sizes: Sizes, from: number, millisPerSeed: number, seeds: Seeds): Sizes => {
  const seedsPerSecond = Math.round(1000 / Math.max(millisPerSeed, 0.001))
  const next = Math.min(seedsPerSecond, Math.ceil(size([seeds]) / 100), maxSize)
  const current = sizes.at(-1)?.size ?? 1
  return next >= 2 * current && from <= seeds.last ? [...sizes, { first: from, size: next }] : sizes
}

/** All ranges of a sweep in order, generated on demand. */
export function* ranges(sizes: Sizes, { last: end }: Seeds): Generator<Seeds> {
  for (const [index, { first: begin, size }] of sizes.entries()) {
    const until = (sizes[index + 1]?.first ?? end + 1) - 1
    for (let first = begin; first <= until; first += size) {
      yield { first, last: Math.min(first + size - 1, until) }
    }
  }
}

/** Whether the sizes divide the sweep into this range, among others. */
export const isRange = (sizes: Sizes, { first, last }: Seeds, { last: end }: Seeds): boolean => {
  const index = sizes.findLastIndex((part) => part.first <= first)
  const part = sizes[index]
  const until = (sizes[index + 1]?.first ?? end + 1) - 1
  return part !== undefined && (first - part.first) % part.size === 0 && last === Math.min(first + part.size - 1, until)
}
