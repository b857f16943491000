import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { Groups, IntList, PairIndex } from "../../data/IntList.ts"

const count = 5
const Members = Schema.Array(
  Schema.Tuple([Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: count - 1 })), Schema.Literals([7, 8, 9])])
)

const listOf = (items: ReadonlyArray<number>): IntList => {
  const list = new IntList()
  for (const item of items) {
    list.push(item)
  }
  return list
}

describe("Groups", () => {
  it.prop("hold their members, or the members' indexes, in order", [Members], ([members]) => {
    const groupOf = listOf(members.map(([group]) => group))
    const groups = new Groups(count, groupOf, listOf(members.map(([, member]) => member)))
    const indexes = new Groups(count, groupOf)
    for (let group = 0; group < count; group++) {
      const expected = members.flatMap(([of, member], index) => (of === group ? [{ index, member }] : []))
      assert.deepStrictEqual(
        [...groups.of(group)],
        expected.map(({ member }) => member)
      )
      assert.deepStrictEqual(
        [...indexes.of(group)],
        expected.map(({ index }) => index)
      )
    }
  })
})

const Pairs = Schema.Array(
  Schema.Tuple([
    Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 })),
    Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 }))
  ])
).check(Schema.isMaxLength(300))

describe("PairIndex", () => {
  it.prop("numbers distinct pairs in the order of their first appearance", [Pairs], ([pairs]) => {
    const index = new PairIndex()
    const numbers = pairs.map(([first, second]) => index.add(first, second))
    const distinct = [...new Set(pairs.map((pair) => pair.join(" ")))]
    assert.strictEqual(index.size, distinct.length)
    assert.deepStrictEqual(
      numbers,
      pairs.map((pair) => distinct.indexOf(pair.join(" ")))
    )
    assert.deepStrictEqual(
      numbers.map((number) => [index.first(number), index.second(number)]),
      pairs.map((pair) => [...pair])
    )
  })
})
