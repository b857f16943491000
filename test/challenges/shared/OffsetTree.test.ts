import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Random } from "effect"
import * as OffsetTree from "../../../src/challenges/shared/OffsetTree.ts"

const treeOf = (offsets: ReadonlyArray<number>) =>
  offsets.reduce<OffsetTree.OffsetTree<number>>(
    (tree, offset, index) => OffsetTree.insert(tree, [offset, index]),
    OffsetTree.empty
  )

const depthOf = (tree: OffsetTree.OffsetTree<number>): number =>
  tree._tag === "Leaf" ? 1 : 1 + depthOf(tree.entries[0]![1])

describe("OffsetTree", () => {
  it.effect.each([0, 1, 32, 33, 3_000])("behaves like a sorted list after %i insertions in random order", (count) =>
    Effect.gen(function* () {
      const offset = Random.nextIntBetween(0, 2 * count)
      const offsets = yield* Effect.replicateEffect(offset, count)
      const tree = treeOf(offsets)
      // Of two records with the same offset, the first one counts.
      const sorted = [...new Set(offsets)].toSorted((a, b) => a - b).map((at) => [at, offsets.indexOf(at)] as const)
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
