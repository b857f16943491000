/** Derives a random source for each part of a test from its seed. */
import { Effect, Random, Schema } from "effect"

/** Sources with different names are independent, so an additional draw in one part changes nothing in the others. */
export const random = (seed: string, name: string): Random.Random =>
  Effect.runSync(Random.withSeed(Effect.service(Random.Random), `${seed}/${name}`))

/** The random sources of a simulation, by name. */
export type Sources = (name: string) => Source

/** `later` is present in another future: how long until it begins, and the source from then on. */
export interface Source extends Random.Random {
  readonly later?: { readonly inNanos: () => number; readonly random: Random.Random }
}

/**
 * Another future of a run: at this time, in nanoseconds of its journal, all random sources continue from another seed.
 * Everything before stays the same, to the byte.
 */
export const Future = Schema.Struct({ fromNanos: Schema.Finite, seed: Schema.String })
export interface Future extends Schema.Schema.Type<typeof Future> {}

/** The sources of another future. Where the order of messages depends on what comes next, that has to stay as drawn. */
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
 * Draws how long something takes, in milliseconds or another unit. If it is not over when another future begins, that
 * future draws it again: it shares with the run what has happened by then, and not what was still to come.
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
