import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Random } from "effect"
import * as OffsetTree from "../../../src/challenges/shared/OffsetTree.ts"

const treeOf = (offsets: ReadonlyArray<number>) =>
  offsets.reduce<OffsetTree.OffsetTree<number>>(
    (tree, offset, index) => OffsetTree.insert(tree, [offset, index]),
    OffsetTree.empty
  )

const depthOf = (tree: OffsetTree.OffsetTree<number>): number =>
  tree._tag === "Leaf" ? 1 : 1 + depthOf(tree.entries[0]![2])

describe("OffsetTree", () => {
  it.effect.each([0, 1, 32, 33, 3_000])("behaves like a sorted list after %i insertions in random order", (count) =>
    Effect.gen(function* () {
      const offset = Random.nextIntBetween(0, 2 * count)
      const offsets = yield* Effect.replicateEffect(offset, count)
      const tree = treeOf(offsets)
      const sorted = offsets
        .map((at, index) => [at, index] as const)
        .toSorted(([a, one], [b, other]) => a - b || (String(one) < String(other) ? -1 : 1))
      assert.deepStrictEqual(OffsetTree.slice(tree, 0, Infinity, Infinity), sorted)
      assert.strictEqual(OffsetTree.nextOffset(tree), Math.max(-1, ...offsets) + 1)
      for (const [from, below, max] of yield* Effect.replicateEffect(
        Effect.all([offset, offset, Random.nextIntBetween(0, 70)]),
        100
      )) {
        const expected = sorted.filter(([at]) => at >= from && at < below).slice(0, max)
        assert.deepStrictEqual(OffsetTree.slice(tree, from, below, max), expected)
      }
    })
  )

  it.effect.each([2, 33, 600])("keeps %i records at each offset once, in whatever order they arrive", (count) =>
    Effect.gen(function* () {
      const entries = Array.cartesian([3, 4, 9], Array.range(1_000, 999 + count))
      const tree = (yield* Random.shuffle([...entries, ...entries])).reduce(OffsetTree.insert, OffsetTree.empty)
      assert.deepStrictEqual(OffsetTree.slice(tree, 0, Infinity, Infinity), entries)
      assert.deepStrictEqual(OffsetTree.slice(tree, 4, 5, Infinity), entries.slice(count, 2 * count))
    })
  )

  it("treats records as equal if they differ only in the order of their fields", () => {
    const tree = OffsetTree.insert(OffsetTree.empty, [0, { a: 1, b: [2] }])
    assert.strictEqual(OffsetTree.insert(tree, [0, { b: [2], a: 1 }]), tree)
  })

  it("leaves the tree unchanged into which a record is inserted", () => {
    const tree = treeOf(Array.range(1, 100))
    const before = structuredClone(tree)
    for (const offset of [0, 50.5, 101]) {
      OffsetTree.insert(tree, [offset, -1])
    }
    assert.deepStrictEqual(tree, before)
  })

  it("needs three levels for 4,096 records, whether they arrive in order or in reverse", () => {
    const offsets = Array.range(1, 16 ** 3)
    assert.deepStrictEqual([depthOf(treeOf(offsets)), depthOf(treeOf(offsets.toReversed()))], [3, 3])
  })
})
