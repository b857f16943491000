/** Generates the tables and lists of `docs/guarantees.md`. After changing a declaration, run this file with `-u`. */
import { expect, it } from "@effect/vitest"
import { Record } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { checks, notChecked, ofLevels } from "../../../src/challenges/Guarantees.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { all, code, guaranteesText, type Row, table } from "../support/docs/guaranteesText.ts"
import { root } from "../support/sourceFiles.ts"

it("docs/guarantees.md has the declared levels, checks and guarantees", async () => {
  const path = join(root, "docs/guarantees.md")
  const texts = [levelsTable(), checksTable(), sections()]
  const places = /^\| (At the level|Check) .*(\n\|.*)*|(?<=<!-- generated from the declarations -->\n)[^]*/gm
  const generated = readFileSync(path, "utf8").replaceAll(places, () => texts.shift()!)
  expect(texts).toEqual([])
  await expect(generated).toMatchFileSnapshot(path)
})

const levelsTable = () =>
  table(
    ["At the level", "Every request also needs", "A start needs", "A write can be lost with", "A restarted node"],
    Object.entries(ofLevels).map(ofLevel)
  )

const ofLevel = ([level, { holders, needs, startNeeds, startsEmpty }]: [string, (typeof ofLevels)["memory"]]): Row => [
  code(level),
  all(needs),
  all(startNeeds),
  holders === 1 ? "the data of 1 node" : `the data of ${holders} nodes`,
  startsEmpty ? "may hide data that it has shown" : "hides nothing that it has shown"
]

const checksTable = () =>
  table(
    ["Check", "What it demands", "Not checked in"],
    Record.toEntries(checks).map(([name, text]) => [code(name), text, notChecked[name]?.map(code).join(", ") ?? ""])
  )

/** `pn-counter` is left out, since it has the strategies of challenge 4. */
const sections = () =>
  Array.from(
    Map.groupBy(
      challenges.filter(({ id }) => id !== "pn-counter"),
      ({ id }) => (/^\d/.test(id) ? `Challenge ${id[0]}` : "Other workloads")
    ),
    ([title, own]) => `\n## ${title}\n\n${guaranteesText(own)}\n`
  ).join("")
