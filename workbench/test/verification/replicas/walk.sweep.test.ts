import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { designs } from "../../../verification/replicas/Designs.ts"
import { walk } from "../../../verification/replicas/walk.ts"
import { sweep } from "../../support/sweep.ts"

const seedsAt = { memory: sweep(2_500), synced: sweep(500, ["79", "153"]), replicated: sweep(500) }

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
