/** Judges the rule for retransmissions in every cell of a grid, so a mend for one condition cannot harm its neighbours. */
import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Share from "../gate/Share.ts"
import { conditions, nameOf, run, speedOf, variants } from "../support/services/CallGrid.ts"

const bounds = new Map(
  readFileSync(`${import.meta.dirname}/callGrid.txt`, "utf8")
    .split("\n")
    .filter((line) => /^\d/.test(line))
    .map((line) => line.split("|").map((column) => column.trim()))
    .map(([name, ...columns]) => [name, columns.map((column) => column.split(/ +/).map(Number))])
)

const cells = conditions.flatMap((condition) =>
  variants.map((variant, index) => {
    const [floor, ceiling] = bounds.get(nameOf(condition))![index]!
    const name = `${nameOf(condition)}, to a ${variant.receiver}, ${variant.schedule}`
    return { name, condition, variant, floor: floor!, ceiling: ceiling! }
  })
)

/** Neighbouring cells are alike, so the short gate takes its tenth from all over the grid. */
const spread = cells.map((_, index) => cells[(index * 59) % cells.length]!)

describe("the grid of calls", () => {
  it("has bounds for exactly its cells, and runs each of them", () => {
    assert.deepStrictEqual([...bounds.keys()], conditions.map(nameOf))
    assert.sameMembers(spread, cells)
  })

  it("holds from the slowest link on that the manual names", () => {
    const manual = readFileSync(`${import.meta.dirname}/../../../docs/limits.md`, "utf8")
    const slowest = Number(/links of at least ([\d,]+)\scharacters/.exec(manual)![1]!.replace(",", ""))
    const limited = cells.filter(({ condition }) => speedOf(condition) >= slowest && condition.link !== undefined)
    assert.strictEqual(Math.min(...limited.map(({ condition }) => speedOf(condition))), slowest)
    assert.isAtLeast(Math.min(...limited.map(({ floor }) => floor)), 85)
  })

  for (const { ceiling, condition, floor, name, variant } of Share.tenth(Share.current, spread)) {
    it.live(`keeps its bounds with ${name}`, () =>
      Effect.map(run(condition, variant, "1"), ({ sent, succeeded }) => {
        assert.isAtLeast(succeeded, floor, "the percentage of calls that succeed")
        assert.isAtMost(sent, ceiling, "the characters sent")
      })
    )
  }
})
