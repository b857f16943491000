import { assert, describe, it } from "@effect/vitest"
import { Option } from "effect"
import * as MaelstromResults from "../../stored-runs/MaelstromResults.ts"

describe("MaelstromResults", () => {
  it.each(["", "nil", "oops (", "{:valid? true", "}}}", "{:valid? 1}", "{:workload {:valid? true}}", "[:valid? true]"])(
    "finds no results in %s",
    (text) => {
      assert.isTrue(Option.isNone(MaelstromResults.decode(text)))
    }
  )

  it("names each failed checker, with a one-line reason", () => {
    const results = MaelstromResults.decode(`{
        :stats {:valid? true, :count 3},
        :availability {:valid? false, :ok-fraction 0.5},
        :net {:valid? :unknown, :error {:via [{:type java.lang.ClassCastException}], :cause "no such class"}},
        :workload {:valid? false, :lost (1 2), :stale (), :lost-count 2, :stale-count 0, :errors nil, :never #{"${"x".repeat(300)}"}},
        :valid? false}`)
    const anomalies = MaelstromResults.anomalies(Option.getOrThrow(results))
    assert.deepStrictEqual(
      anomalies.map(({ message, name }) => [name, message]),
      [
        ["availability", "ok-fraction 0.5"],
        ["net", "error no such class"],
        ["workload", `lost [1,2], lost-count 2, never ["${"x".repeat(117)}…`]
      ]
    )
  })
})
