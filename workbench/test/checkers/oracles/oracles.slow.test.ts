import { assert, describe, it } from "@effect/vitest"
import { compare, oracles } from "../../support/checkers/oracles/oracles.ts"

describe("checkers of many tiny histories", () => {
  it.each(oracles)("agree with the definition of $name", (oracle) => {
    assert.deepStrictEqual(compare(oracle, { from: 100, to: 3000 }).disagreements, [])
  })
})
