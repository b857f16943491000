/** Derives a random source for each part of a test from its seed. */
import { Effect, Random, Schema } from "effect"

/** Sources with different names are independent, so an additional draw in one part changes nothing in the others. */
export const random = (seed: string, name: string): Random.Random =>
  Effect.runSync(Random.withSeed(Effect.service(Random.Random), `${seed}/${name}`))

/** The random sources of a simulation, by name. */
export type Sources = (name: string) => Source

/** In another future, `later` holds the time until that future begins, and the source to use from then on. */
export interface Source extends Random.Random {
  readonly later?: { readonly inNanos: () => number; readonly random: Random.Random }
}

/**
 * Another future of a run: at `fromNanos` of its journal, all random sources switch to another seed.
 * Everything before that time stays identical.
 */
export const Future = Schema.Struct({ fromNanos: Schema.Finite, seed: Schema.String })
export interface Future extends Schema.Schema.Type<typeof Future> {}

/** The sources of another future. With `isOrdered`, pending delays stay as drawn: the delivery order uses them. */
export const sourcesOf =
  (seed: string, future: Future, nowNanos: () => number, isOrdered: boolean): Sources =>
  (name) => {
    const [before, after] = [random(seed, name), random(`${seed}/${future.seed}`, name)]
    const inNanos = () => future.fromNanos - nowNanos()
    const current = () => (inNanos() > 0 ? before : after)
    return {
      nextIntUnsafe: () => current().nextIntUnsafe(),
      nextDoubleUnsafe: () => current().nextDoubleUnsafe(),
      ...(!isOrdered && { later: { inNanos, random: after } })
    }
  }

/**
 * Draws a delay, in milliseconds or another unit. If the delay is still pending when another future begins, that future
 * draws it again, because a future shares only the past with the original run.
 */
export const delay = (random: Source, draw: (random: Random.Random) => number, unitNanos = 1e6): number => {
  let drawn = draw(random)
  const rest = (random.later?.inNanos() ?? 0) / unitNanos
  if (rest > 0 && drawn >= rest) {
    do {
      drawn = draw(random.later!.random)
    } while (drawn < rest)
  }
  return drawn
}
