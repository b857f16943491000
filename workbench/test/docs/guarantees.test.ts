/** Generates the guarantees in the manual. After changing a declaration, run this file with `-u`. */
import { expect, it } from "@effect/vitest"
import { Record } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { checks, notChecked, ofLevels } from "../../../src/challenges/Guarantees.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { all, code, guaranteesText, type Row, table } from "../support/docs/guaranteesText.ts"
import { root } from "../support/sourceFiles.ts"

const pages = ["1-echo", "2-unique-ids", "3-broadcast", "4-counter", "5-log", "6-transactions"]

/** `pn-counter` is left out, since it has the strategies of challenge 4. */
const byPage = Map.groupBy(
  challenges.filter(({ id }) => id !== "pn-counter"),
  ({ id }) => pages.find((page) => page[0] === id[0]) ?? "other-workloads"
)

it.each([...byPage])("docs/%s.md has the guarantees that its strategies declare", (page, own) =>
  expectGenerated(page, /(?<=<!-- generated from the declarations -->\n)[^]*(?=<!-- end of the generated text -->)/g, [
    `\n${guaranteesText(own)}\n\n`
  ])
)

it("docs/durability.md has the declared levels and checks", () =>
  expectGenerated("durability", /^\| (At the level|Check) .*(\n\|.*)*/gm, [
    table(
      ["At the level", "Every request also needs", "A start needs", "A write can be lost with", "A restarted node"],
      Object.entries(ofLevels).map(ofLevel)
    ),
    table(
      ["Check", "What it demands", "Not checked in"],
      Record.toEntries(checks).map(([name, text]) => [code(name), text, notChecked[name]?.map(code).join(", ") ?? ""])
    )
  ]))

/** Expects the matches of `places` in a page to be these texts. */
const expectGenerated = (page: string, places: RegExp, texts: Array<string>) => {
  const path = join(root, `docs/${page}.md`)
  const generated = readFileSync(path, "utf8").replaceAll(places, () => texts.shift()!)
  expect(texts).toEqual([])
  return expect(generated).toMatchFileSnapshot(path)
}

const ofLevel = ([level, { holders, needs, startNeeds, startsEmpty }]: [string, (typeof ofLevels)["memory"]]): Row => [
  code(level),
  all(needs),
  all(startNeeds),
  holders === 1 ? "the data of 1 node" : `the data of ${holders} nodes`,
  startsEmpty ? "may hide data that it has shown" : "hides nothing that it has shown"
]
