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

describe.each(Object.entries(official))("Maelstrom's results of challenge %s", (id, { limits, workload }) => {
  const file = `docs/maelstrom/${id}/results.edn`
  const written = Option.getOrThrow(MaelstromResults.decode(read(file)))
  const measured = figures(workload, MaelstromResults.results(workload, written))

  it("are valid and within the limits", () => {
    assert.isTrue(withinLimits(written["valid?"] === true, limits, measured).valid)
  })

  it("have the figures of README's table", () => {
    const { serverMessagesPerOperation: cost, stableLatencyMillis: latency } = measured
    const shown = [cost === 0 ? 0 : cost!.toFixed(2), ...(limits ? [latency!.median, latency!.maximum] : [])]
    assert.strictEqual(cell("README.md", id, "Under Maelstrom"), shown.join(" / "))
  })

  it("have the number of operations that their page gives", () => {
    assert.strictEqual(cell("docs/maelstrom.md", id, "Operations"), written["stats"].count.toLocaleString("en"))
  })
})

describe("the page of results", () => {
  it("gives the number of Maelstrom's recorded runs", () => {
    const { length } = globSync("workbench/test/recorded/*/expected.json", { cwd: root })
    assert.include(read("docs/maelstrom.md"), `${length} recorded runs of Maelstrom`)
  })
})
