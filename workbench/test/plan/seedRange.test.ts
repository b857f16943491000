import { assert, describe, it } from "@effect/vitest"
import { Option } from "effect"
import * as Flags from "../../plan/test-flags/Flags.ts"

describe("a range of seeds", () => {
  it("includes its first and its last seed", () => {
    assert.deepStrictEqual(Flags.parseSeeds("3..6"), Option.some({ first: 3, last: 6 }))
    assert.deepStrictEqual(Flags.parseSeeds("0..0"), Option.some({ first: 0, last: 0 }))
  })

  it.each(["5..1", "1-5", "1..", "..5", "-1..5", "1.5..3", "1..99999999999999999999", "7", ""])(
    "refuses %j",
    (text) => {
      assert.isTrue(Option.isNone(Flags.parseSeeds(text)))
    }
  )
})
