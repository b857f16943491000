import { assert, describe, it } from "@effect/vitest"
import type { PageData } from "../../../pages/data/PageData.ts"
import { histogram, together } from "../../../pages/data/Series.ts"

describe("a histogram", () => {
  it("counts every run in the bin of its value", () => {
    const values = Array.from({ length: 131 }, (_, index) => Number((1.7 + index / 100).toPrecision(3)))
    const { from, runs, width } = histogram(
      values.map((value) => [value, 2]),
      40
    )
    assert.strictEqual(width, 0.05)
    assert.deepStrictEqual(from.slice(0, 3), [1.7, 1.75, 1.8])
    assert.deepStrictEqual(runs, [...Array.from({ length: 26 }, () => 10), 2])
  })

  it("has no gaps between values that are adjacent at three digits", () => {
    const hundreds = Array.from({ length: 15 }, (_, index) => [10_600 + index * 100, 1] as const)
    const { runs, width } = histogram(hundreds, 40)
    assert.deepStrictEqual([width, runs], [100, hundreds.map(() => 1)])
  })

  it("has a single bin for a single value", () => {
    assert.deepStrictEqual(histogram([[0, 7]], 40).runs, [7])
    assert.deepStrictEqual(histogram([[11.8, 7]], 40).from, [11.8])
  })
})

describe("the charts of two runs", () => {
  it("distinguish runs with the same name", () => {
    const messages = { src: [0], dest: [1], sent: [0] }
    const data = { messages, operations: { began: [1e6], took: [-1] }, parties: ["n0", "n1"] } as unknown as PageData
    const run = { name: "challenge 3c, seed 0", data }
    const [chart] = together([run, run])
    assert.deepStrictEqual(
      chart!.lines.map(({ name }) => name),
      ["challenge 3c, seed 0 (first)", "challenge 3c, seed 0 (second)"]
    )
  })
})
