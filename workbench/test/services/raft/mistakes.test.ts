import { assert, describe, it } from "@effect/vitest"
import { suffer } from "./fates.ts"
import { mistakes } from "./mistakes.ts"

/**
 * The invariant that each mistake violates. Some mistakes take so many steps that only a search of all states finds
 * them.
 */
const reasons: { readonly [mistake: string]: string } = {
  "a vote that is not persisted": "election safety",
  "a commit from an older term": "leader completeness",
  "a read from a stale leader": "a read shows what was known when it began",
  "a vote for the longer log": "leader completeness",
  "a snapshot without sessions": "is applied once",
  "a log that is not truncated on conflict": "log matching",
  "an answer before commit": "is committed, and most have it on their disks"
}

/** The violation found with a seed. */
const findingOf = (seed: number, step: (typeof mistakes)[string]): string => {
  try {
    suffer(String(seed), { step, size: 3 })
    return ""
  } catch (error) {
    return String(error)
  }
}

describe("the paper's invariants", () => {
  for (const [mistake, reason] of Object.entries(reasons)) {
    it(`find ${mistake} within 50 seeds: ${reason}`, () => {
      const seeds = Array.from({ length: 50 }, (_, index) => index + 1)
      assert.isDefined(seeds.find((seed) => findingOf(seed, mistakes[mistake]!).includes(reason)))
    })
  }
})
