/** Seeded draws for synchronous tests. */
import { Effect, Random } from "effect"

export interface Chance {
  /** A number from 0 to `bound`, without the bound. */
  below(bound: number): number
  integerBelow(bound: number): number
  /** True with this probability. */
  happens(probability: number): boolean
  pick<const A>(items: ReadonlyArray<A>): A
  exponential(mean: number): number
}

export const make = (seed: string): Chance => {
  const random = Effect.runSync(Random.withSeed(Effect.service(Random.Random), seed))
  const below = (bound: number) => random.nextDoubleUnsafe() * bound
  return {
    below,
    integerBelow: (bound) => Math.floor(below(bound)),
    happens: (probability) => below(1) < probability,
    pick: (items) => items[Math.floor(below(items.length))]!,
    exponential: (mean) => -Math.log(1 - below(1)) * mean
  }
}
