import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import { Option } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import { figures, withinLimits } from "../../run/Figures.ts"
import * as MaelstromResults from "../../stored-runs/MaelstromResults.ts"
import { root } from "../support/sourceFiles.ts"
import * as Markdown from "../support/docs/Markdown.ts"

const read = (name: string) => readFileSync(join(root, name), "utf8")

/** The cell of a page's table in a challenge's row. */
const cell = (page: string, id: string, column: string) =>
  Markdown.rows(read(page), column).find((row) => /\d\w?/.exec(row["Challenge"]!)![0] === id)![column]

/** The lines that `glomers maelstrom` printed, by challenge. */
const printed = new Map(
  read("docs/maelstrom/0.13.0.txt")
    .split("\n")
    .map((line) => line.split(/ {2,}/))
    .map(([id, strategy, verdict, cost, median, maximum, , , , share]) => [
      id,
      { strategy, verdict, figures: [cost, median, maximum].map((text) => parseFloat(text!)), share }
    ])
)

describe.each(Object.entries(official))("Maelstrom's results of challenge %s", (id, { limits, workload }) => {
  const row = printed.get(id)!

  it("are valid and within the limits", () => {
    assert.strictEqual(row.verdict, "valid")
    Object.values(limits ?? {}).forEach((limit, index) => assert.isBelow(row.figures[index]!, limit))
  })

  it("have the strategy and the figures of README's table", () => {
    const [cost, ...latencies] = row.figures
    const shown = [cost === 0 ? 0 : cost!.toFixed(2), ...(limits ? latencies : [])]
    assert.strictEqual(cell("README.md", id, "Under Maelstrom"), shown.join(" / "))
    assert.strictEqual(cell("README.md", id, "Default"), `\`${row.strategy}\``)
  })

  it("were valid and within the limits in the files of version 0.10.4", () => {
    const written = Option.getOrThrow(MaelstromResults.decode(read(`docs/maelstrom/${id}/results.edn`)))
    const measured = figures(workload, MaelstromResults.results(workload, written))
    assert.isTrue(withinLimits(written["valid?"] === true, limits, measured).valid)
  })
})

describe("the page of results", () => {
  it("gives the shares of the official rates that the runs reached", () => {
    const shares = Object.keys(official).map((id) => parseFloat(printed.get(id)!.share!))
    const [lowest, next, third] = shares.toSorted((one, other) => one - other)
    assert.deepStrictEqual([printed.get("6b")!.share, printed.get("5b")!.share], [`${lowest} %`, `${next} %`])
    assert.include(
      read("docs/maelstrom.md"),
      `6b reached ${lowest} % of its rate, 5b ${next} %, and the others at least ${third} %`
    )
  })

  it("gives the number of Maelstrom's recorded runs", () => {
    const { length } = globSync("workbench/test/recorded/*/expected.json", { cwd: root })
    assert.include(read("docs/maelstrom.md"), `${length} recorded runs of Maelstrom`)
  })
})
