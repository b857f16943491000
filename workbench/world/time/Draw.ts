/**
 * Draws integers, choices and permutations from a random source.
 *
 * They are plain functions because generators use them in plain code, and because a seed must give the same test
 * whatever else the program draws.
 */
import type { Random } from "effect"

/** An integer from 0 to `bound - 1`, uniformly distributed. */
export const integerBelow = (random: Random.Random, bound: number): number =>
  Math.floor(random.nextDoubleUnsafe() * bound)

/** A positive number, exponentially distributed. */
export const exponential = (random: Random.Random, mean: number): number =>
  -Math.log(1 - random.nextDoubleUnsafe()) * mean

/** True with this probability. */
export const chance = (random: Random.Random, probability: number): boolean => random.nextDoubleUnsafe() < probability

/** One of the items, each with the same probability. There must be at least one. */
export const pick = <const A>(random: Random.Random, items: ReadonlyArray<A>): A =>
  items[integerBelow(random, items.length)]!

/** A random permutation. */
export const shuffle = <A>(random: Random.Random, items: ReadonlyArray<A>): Array<A> => {
  const shuffled = [...items]
  for (let last = shuffled.length - 1; last > 0; last--) {
    const chosen = integerBelow(random, last + 1)
    const item = shuffled[last]!
    shuffled[last] = shuffled[chosen]!
    shuffled[chosen] = item
  }
  return shuffled
}

/**
 * An integer from 0 to `count - 1`, each twice as likely as the previous one. This puts a high load on some keys and
 * a low load on others. After the `:exponential` distribution of keys in `elle.txn`.
 */
export const exponentialIndex = (random: Random.Random, count: number): number => {
  const index = Math.floor(Math.log2(1 + random.nextDoubleUnsafe() * (2 ** count - 1)))
  // Rounding may give the bound itself.
  return Math.min(index, count - 1)
}
