import { assert, describe, it } from "@effect/vitest"
import { certainty } from "../../../cli/testing/runSeeds.ts"

describe("the confidence that many seeds give", () => {
  it("says after failures how many passing seeds confirm a fix", () => {
    assert.strictEqual(
      certainty(197, 200),
      "After a fix, 305 passing seeds in a row will confirm it with 99 % confidence."
    )
    assert.strictEqual(certainty(0, 5), "After a fix, 1 passing seed in a row will confirm it with 99 % confidence.")
  })

  it("says after that many passing seeds that no equally frequent bug is left", () => {
    assert.match(certainty(305, 305), /^With 99 % confidence, any remaining bug shows in less than 1\.5 % of runs/)
  })
})
