import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import * as MessageRoom from "../../src/services/MessageRoom.ts"

describe("MessageRoom", () => {
  it.prop(
    "packs all items in order into messages of at most 6 MiB, except for a single larger item",
    [Schema.Array(Schema.Literals([0, 10, 500_000, 3_000_000]))],
    ([lengths]) => {
      const items = lengths.map((length, index) => [index, "ä".repeat(length)])
      const parts = MessageRoom.partsOf(items, 5)
      assert.deepStrictEqual(parts.flat(), items)
      for (const part of parts) {
        assert.isTrue(part.length >= 1 && part.length <= 5)
        assert.isTrue(part.length === 1 || Buffer.byteLength(JSON.stringify(part)) <= 6 << 20)
      }
    },
    { arbitrary: { runs: 20 } }
  )

  it("adds no more items to a message after an oversized item", () => {
    const room = MessageRoom.make(5)
    assert.deepStrictEqual(room.take([1]), [1])
    assert.deepStrictEqual(room.take(["x".repeat(5_000_000)]), [])
    assert.deepStrictEqual(room.take([2]), [])
  })
})
