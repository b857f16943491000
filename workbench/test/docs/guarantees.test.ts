/** Generates the tables and lists of `docs/guarantees.md`. After changing a declaration, run this file with `-u`. */
import { expect, it } from "@effect/vitest"
import { Record } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { checks, ofLevels } from "../../../src/challenges/Guarantees.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { all, code, commonText, guaranteesText, type Row, table } from "../support/docs/guaranteesText.ts"
import { root } from "../support/sourceFiles.ts"

it("docs/guarantees.md has the declared levels, checks and guarantees", async () => {
  const path = join(root, "docs/guarantees.md")
  const texts = [checksList(), levelsTable(), sections()]
  const places =
    /^- `availability`.*(\n-.*)*|^\| Level .*(\n\|.*)*|(?<=<!-- generated from the declarations -->\n)[^]*/gm
  const generated = readFileSync(path, "utf8").replaceAll(places, () => texts.shift()!)
  expect(texts).toEqual([])
  await expect(generated).toMatchFileSnapshot(path)
})

const levelsTable = () =>
  table(
    ["Level", "A request also needs", "A start needs", "A write can be lost with", "After a restart, reads"],
    Object.entries(ofLevels).map(ofLevel)
  )

const ofLevel = ([level, { holders, needs, startNeeds, startsEmpty }]: [string, (typeof ofLevels)["memory"]]): Row => [
  code(level),
  all(needs),
  all(startNeeds),
  holders === 1 ? "1 node" : `${holders} nodes`,
  startsEmpty ? "can go back" : "never go back"
]

const checksList = () =>
  Record.toEntries(checks)
    .map(([name, text]) => `- ${code(name)}: ${text}`)
    .join("\n")

/** `pn-counter` is left out, since it has the strategies of challenge 4. */
const sections = () =>
  Array.from(
    Map.groupBy(
      challenges.filter(({ id }) => id !== "pn-counter"),
      ({ id }) => (/^\d/.test(id) ? `Challenge ${id[0]}` : "Other workloads")
    ),
    ([title, own]) => `\n## ${title}\n\n${guaranteesText(own)}\n`
  ).join("") + `\n## Common exceptions\n\n${commonText()}\n`
