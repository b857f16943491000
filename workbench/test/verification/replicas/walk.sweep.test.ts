import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { designs } from "../../../verification/replicas/Designs.ts"
import { walk } from "../../../verification/replicas/walk.ts"
import { sweep } from "../../support/sweep.ts"

/** `Trial.test.ts` finds each planted mistake within 200 seeds. The search tries further seeds. */
const seedsAt = { memory: sweep(600), synced: sweep(200), replicated: sweep(200) }

describe("a random walk through restarts, clocks and cuts", () => {
  for (const [design, level] of Array.cartesian(designs, Object.keys(seedsAt))) {
    it(`keeps the order of ${design.subject.name} at ${level}, and ends with replicas that agree`, () => {
      for (const seed of seedsAt[level]) {
        const [problem] = walk(design, level, seed)
        assert.isUndefined(problem, `The check "${problem?.check}" fails with seed ${seed}:\n${problem?.text}\n`)
      }
    })
  }
})
