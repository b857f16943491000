import { assert, describe, it } from "@effect/vitest"
import { certainty } from "../../../cli/test/runSeeds.ts"

describe("what many seeds prove", () => {
  it("says after failures how many valid seeds make a fix certain", () => {
    assert.strictEqual(certainty(197, 200), "Once it is fixed, 305 valid seeds in a row will make that 99 % certain.")
    assert.strictEqual(certainty(0, 5), "Once it is fixed, 1 valid seed in a row will make that 99 % certain.")
  })

  it("says after that many valid seeds that no bug as frequent is left", () => {
    assert.match(certainty(305, 305), /^With 99 % certainty, no bug is left that shows in 1\.5 % of runs/)
  })
})
