import { assert, describe, it } from "@effect/vitest"
import { compare, oracles } from "../../support/checkers/oracles/oracles.ts"

describe("checkers of tiny histories", () => {
  it.each(oracles)("agree with the definition of $name", (oracle) => {
    const { disagreements, right, wrong } = compare(oracle, { from: 0, to: 100 })
    assert.deepStrictEqual(disagreements, [])
    assert.isAbove(Math.min(right, wrong), 3)
  })
})
