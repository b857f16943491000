import { assert, describe, it } from "@effect/vitest"
import * as SeedSet from "../../plan/SeedSet.ts"

const seeds = { first: 5, last: 1004 }

describe("the ranges of a sweep", () => {
  it("cover every seed once, in the chosen sizes", () => {
    const sizes = [
      { first: 5, size: 1 },
      { first: 13, size: 30 },
      { first: 43, size: 100 }
    ]
    const ranges = [...SeedSet.ranges(sizes, seeds)]
    assert.deepStrictEqual(
      ranges.flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, index) => first + index)),
      Array.from({ length: 1000 }, (_, index) => 5 + index)
    )
    assert.deepStrictEqual(ranges.slice(7, 10), [
      { first: 12, last: 12 },
      { first: 13, last: 42 },
      { first: 43, last: 142 }
    ])
    assert.isTrue(ranges.every((range) => SeedSet.isRange(sizes, range, seeds)))
    const others = [
      [12, 13],
      [13, 41],
      [14, 43],
      [943, 1042]
    ].map(([first = 0, last = 0]) => ({ first, last }))
    assert.isFalse(others.some((range) => SeedSet.isRange(sizes, range, seeds)))
  })

  it("grow to a second of work, and are enough for many workers", () => {
    const million = { first: 1, last: 1_000_000 }
    const initial = SeedSet.initialSizes(million)
    const sizeFor = (millis: number) => SeedSet.grownSizes(initial, 9, millis, million).at(-1)?.size
    assert.deepStrictEqual([40, 0.0001, 400, 5000].map(sizeFor), [25, 2000, 3, 1])
    assert.deepStrictEqual(SeedSet.grownSizes(SeedSet.initialSizes(seeds), 9, 1, seeds), [
      { first: 5, size: 1 },
      { first: 9, size: 10 }
    ])
    // A slightly larger range is not worth the change.
    const some = [{ first: 1, size: 15 }]
    assert.strictEqual(SeedSet.grownSizes(some, 9, 40, million), some)
  })
})
