import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import * as Cuts from "../../../verification/replicas/Cuts.ts"
import { designs } from "../../../verification/replicas/Designs.ts"
import { sample, seeds } from "../../support/sweep.ts"

/** A design with few patterns meets each of them under more seeds. */
const minRuns = 2_000

describe("the write of an idle node", () => {
  for (const [design, size] of Array.cartesian(designs, [3, 4])) {
    it(`of ${design.subject.name} arrives in the declared time, whichever links of ${size} nodes stay cut`, () => {
      const patterns = Cuts.patterns(design, size)
      const runs = Array.cartesian(patterns, seeds(Math.ceil(minRuns / patterns.length)))
      for (const [pattern, seed] of sample(runs)) {
        const [problem] = Cuts.run(design, pattern, seed)
        assert.isUndefined(problem, `The check "${problem?.check}" fails with seed ${seed}:\n${problem?.text}\n`)
      }
    })
  }
})
