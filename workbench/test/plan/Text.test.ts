import { assert, describe, it } from "@effect/vitest"
import * as Text from "../../plan/Text.ts"

describe("text for a terminal", () => {
  it("quotes arguments that a shell would split or expand", () => {
    assert.strictEqual(Text.quoted(["test", "--bin", "./my node", "it's", ""]), `test --bin './my node' 'it'\\''s' ''`)
  })
})

describe("a share", () => {
  it("is never rounded to 0 or 100 %", () => {
    const shares = [
      [0, 9],
      [1, 1_000_000],
      [173, 200],
      [999_999, 1_000_000],
      [9, 9]
    ] as const
    assert.deepStrictEqual(
      shares.map(([part, whole]) => Text.percent(part, whole)),
      ["0 %", "0.0001 %", "86.5 %", "> 99.9 %", "100 %"]
    )
  })
})
