import { assert, describe, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import * as AppliedIds from "../../../src/services/raft/AppliedIds.ts"

describe("the table of applied ids", () => {
  it.effect("agrees with a plain map while it remembers, forgets and is restored", () =>
    Effect.gen(function* () {
      const model = new Map<string, AppliedIds.Applied>()
      let table = AppliedIds.make()
      let chunks = 0
      for (let index = 1; index <= 3_000; index++) {
        const id = `"],\u2028語${yield* Random.nextIntBetween(0, 999)}`
        assert.deepStrictEqual(AppliedIds.find(table, id), model.get(id))
        if (!model.has(id)) {
          const results = [[], [null], [{ text: "x".repeat(index % 100 === 0 ? 20_000 : 300) }]] as const
          model.set(id, [index, id, ...results[index % 3]!])
          AppliedIds.remember(table, model.get(id)!)
        }
        if ((yield* Random.next) < 0.02) {
          const upTo = index - (yield* Random.nextIntBetween(0, 600))
          AppliedIds.forget(table, upTo)
          model.forEach(([at], each) => at <= upTo && model.delete(each))
        }
        table = (yield* Random.next) < 0.01 ? AppliedIds.restore(AppliedIds.take(table)) : table
        chunks = Math.max(chunks, AppliedIds.take(table).length)
      }
      assert.isAbove(chunks, 2)
      assert.sameMembers([...table.chunkOf.keys()], [...model.keys()])
      AppliedIds.forget(table, Infinity)
      assert.deepStrictEqual(table, AppliedIds.make())
    })
  )

  it("takes 240,000 ids as fewer than 1,000 elements", () => {
    const table = AppliedIds.make()
    for (let index = 1; index <= 240_000; index++) {
      AppliedIds.remember(table, [index, String(index).padStart(36, "0"), index])
    }
    assert.isBelow(AppliedIds.take(table).length, 1_000)
  })
})
