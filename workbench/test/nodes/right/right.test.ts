import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { designs } from "./designs.ts"
import { run, searches } from "./run.ts"

describe("a correct node is judged valid", () => {
  // One run of each design. right.slow.test.ts has more seeds, and every fault.
  it.effect.each(designs)("$workload by $program.1", (design) =>
    Effect.gen(function* () {
      const search = searches[designs.indexOf(design) % searches.length]!
      const { operations, problems } = yield* run(design, "none", search, ["1"])
      assert.deepStrictEqual(problems, [], search)
      assert.isAtLeast(operations, 40)
    })
  )
})
