import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { estimateLength } from "../../../src/protocol/JsonText.ts"
import * as MessageBudget from "../../../src/services/shared/MessageBudget.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

const budgetOf = (items: number) => MessageBudget.of(defaultLimits, undefined, items)

describe("MessageBudget", () => {
  it.prop(
    "packs all items in order into messages of at most 6 MiB, except for a single larger item",
    [Schema.Array(Schema.Literals([0, 10, 500_000, 3_000_000]))],
    ([lengths]) => {
      const items = lengths.map((length, index) => [index, "ä".repeat(length)])
      const parts = MessageBudget.partsOf(items, budgetOf(5))
      assert.deepStrictEqual(parts.flat(), items)
      for (const part of parts) {
        assert.isTrue(part.length >= 1 && part.length <= 5)
        assert.isTrue(part.length === 1 || Buffer.byteLength(JSON.stringify(part)) <= 6 << 20)
      }
    },
    { arbitrary: { runs: 20 } }
  )

  it("counts the keys of an object towards its size", () => {
    const item = { ["k".repeat(defaultLimits.messageCharacters / 2)]: "" }
    assert.closeTo(estimateLength(item), JSON.stringify(item).length, 1)
    assert.lengthOf(MessageBudget.partsOf([item, item], budgetOf(5)), 2)
  })

  it("shares the items of one message between several lists", () => {
    const [left, first] = MessageBudget.take(budgetOf(3), [1, 2])
    assert.deepStrictEqual([first, MessageBudget.take(left, [3, 4])[1]], [[1, 2], [3]])
  })

  it("adds no more items to a message after an oversized item", () => {
    const [afterFirst] = MessageBudget.take(budgetOf(5), [1])
    const [afterLong, long] = MessageBudget.take(afterFirst, ["x".repeat(5_000_000)])
    assert.deepStrictEqual([long, MessageBudget.take(afterLong, [2])[1]], [[], []])
  })
})
