/** The fate of a message between servers: whether it is lost or duplicated, and the latency of each copy. */
import { type Random, Schema } from "effect"
import * as Draw from "../time/Draw.ts"
import * as Seeds from "../time/Seeds.ts"

/** The latency of each copy in milliseconds. Empty for a message that is lost. */
export type Fate = ReadonlyArray<number>

/** How the network treats messages between servers. Links to and from clients are immediate and reliable. */
export const Faults = Schema.Struct({
  /** The probability that a message is lost. */
  loss: Schema.Finite,
  /** The probability that a message arrives twice. The second copy has a latency of its own. */
  duplicate: Schema.Finite,
  /** The probability that a message is delayed by up to another `reorderMillis`, so that others overtake it. */
  reorder: Schema.Finite
})

export type Faults = typeof Faults.Type

/** The maximum additional delay of a message that is reordered. */
export const reorderMillis = 200

/** The latency distributions, all with the same mean: always the mean; 0 to twice the mean; exponential. */
export const distributions = ["constant", "uniform", "exponential"] as const
export type Distribution = (typeof distributions)[number]

/** Draws only the random numbers that the faults and the distribution need, and none if nothing is random. */
export const draw = (random: Random.Random, faults: Faults, distribution: Distribution, meanMillis: number): Fate => {
  const happens = (probability: number, source = random) => probability > 0 && source.nextDoubleUnsafe() < probability
  const copy = () =>
    Seeds.delay(random, (next) => {
      const held = happens(faults.reorder, next) ? next.nextDoubleUnsafe() * reorderMillis : 0
      return latency[distribution](next, meanMillis) + held
    })
  return happens(faults.loss) ? [] : happens(faults.duplicate) ? [copy(), copy()] : [copy()]
}

/** Draws a latency in whole milliseconds, as in Maelstrom. */
const latency: { readonly [D in Distribution]: (random: Random.Random, meanMillis: number) => number } = {
  constant: (_, meanMillis) => meanMillis,
  uniform: (random, meanMillis) => Math.floor(random.nextDoubleUnsafe() * 2 * meanMillis),
  exponential: (random, meanMillis) => Math.floor(Draw.exponential(random, meanMillis))
}
