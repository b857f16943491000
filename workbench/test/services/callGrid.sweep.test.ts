/** Judges the rule for retransmissions in every cell of a grid, so a mend for one condition cannot harm its neighbours. */
import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { conditions, nameOf, run, speedOf, variantsOf } from "../support/services/CallGrid.ts"

const bounds = new Map(
  readFileSync(`${import.meta.dirname}/callGrid.txt`, "utf8")
    .split("\n")
    .filter((line) => /^\d/.test(line))
    .map((line) => line.split("|").map((column) => column.trim()))
    .map(([name, ...columns]) => [name, columns.map((column) => column.split(/ +/).map(Number))])
)

const cells = conditions.flatMap((condition) =>
  variantsOf(condition).map((variant, index) => {
    const [floor, ceiling] = bounds.get(nameOf(condition))![index]!
    const name = `${nameOf(condition)}, to a ${variant.receiver}, ${variant.schedule}`
    return { name, condition, variant, floor: floor!, ceiling: ceiling! }
  })
)

const manual = readFileSync(`${import.meta.dirname}/../../../docs/limits.md`, "utf8").replaceAll(/\s+/g, " ")

/** The figures in the manual's sentence that has this form, with `#` in place of each figure. */
const figuresOf = (sentence: string) => {
  const match = new RegExp(sentence.replaceAll("#", "([\\d,.]+)")).exec(manual)
  assert.isNotNull(match, `the manual says: ${sentence}`)
  return match!.slice(1).map((figure) => Number(figure.replace(",", "")))
}

const min = (figures: ReadonlyArray<number>) => Math.min(...figures)
const max = (figures: ReadonlyArray<number>) => Math.max(...figures)

describe("the grid of calls", () => {
  it("has bounds for exactly its cells, as many as the manual says", () => {
    assert.deepStrictEqual([...bounds.keys()], conditions.map(nameOf))
    assert.deepStrictEqual(figuresOf("A grid of # conditions"), [cells.length])
  })

  it("has the manual's share of successful calls in every cell that meets its conditions, up to their limits", () => {
    const [share, speed, hop, loss] = figuresOf(
      "at least # % of the calls succeed within 10 s under these conditions: " +
        "- The calls are resent about every 300 ms, for 4 s or longer. - The handler replies at once. " +
        "- The link carries twice the load of the calls, and at least # characters a second. " +
        "- A hop takes at most # ms. - At most # % of the messages are lost"
    )
    const meeting = cells.filter(
      ({ condition, variant }) =>
        ["bounded", "endless"].includes(variant.schedule) &&
        !condition.slowHandler &&
        (condition.link ?? Infinity) >= 2 &&
        speedOf(condition) >= speed! &&
        condition.hop <= hop! &&
        condition.loss <= loss!
    )
    assert.isAtLeast(min(meeting.map(({ floor }) => floor)), share!)
    assert.strictEqual(min(meeting.map(({ condition }) => speedOf(condition))), speed)
    assert.strictEqual(max(meeting.map(({ condition }) => condition.hop)), hop)
    assert.strictEqual(max(meeting.map(({ condition }) => condition.loss)), loss)
  })

  it("has the manual's lowest share of successful calls for a slow handler or a distant receiver", () => {
    const slow = cells.filter(({ condition }) => condition.slowHandler || condition.hop === 1_000)
    assert.deepStrictEqual(figuresOf("as few as # % succeed"), [min(slow.map(({ floor }) => floor))])
  })

  for (const { ceiling, condition, floor, name, variant } of cells) {
    it.live(`keeps its bounds with ${name}`, () =>
      Effect.map(run(condition, variant, "1"), ({ sent, succeeded }) => {
        assert.isAtLeast(succeeded, floor, "the percentage of calls that succeed")
        assert.isAtMost(sent, ceiling, "the characters sent")
      })
    )
  }
})
