import { assert, describe, it } from "@effect/vitest"
import { designs } from "../../../verification/replicas/Designs.ts"
import { walk } from "../../../verification/replicas/walk.ts"
import { sweep } from "../../support/sweep.ts"

describe("a random walk through restarts, clocks and cuts", () => {
  for (const design of designs) {
    it(`keeps the order of ${design.subject.name}, and ends with replicas that agree`, () => {
      for (const seed of sweep(2_500)) {
        const [problem] = walk(design, seed)
        assert.isUndefined(problem, `The check "${problem?.check}" fails with seed ${seed}:\n${problem?.text}\n`)
      }
    })
  }
})
