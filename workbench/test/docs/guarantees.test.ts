/** Generates the manual's tables of guarantees. After changing a declaration, run this file with `-u`. */
import { expect, it } from "@effect/vitest"
import { Array, String } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { Strategy } from "../../../src/challenges/Challenge.ts"
import { checks, type Exception, faults, type Needs, ofLevels } from "../../../src/challenges/Guarantees.ts"
import { challenges } from "../../../src/challenges/registry.ts"

it("the manual lists the guarantees and the exceptions that the strategies declare", async () => {
  const path = join(import.meta.dirname, "../../../docs/durability.md")
  const tables = [
    format(
      ["At the level", "Every request also needs", "A start needs", "A write can be lost with", "A restarted node"],
      Object.entries(ofLevels).map(ofLevel)
    ),
    table(["Levels", "A read needs", "A write needs", "A start needs", "Age of a read"], (strategy) => [
      guaranteed(strategy)
    ]),
    format(
      ["Check", "What it demands"],
      Object.entries(checks).map(([name, text]) => [code(name), text])
    ),
    table(["Fault", "Waived checks", "Consequence"], ({ exceptions = [] }) => exceptions.map(excepted))
  ]
  const generated = /^\| (Strategies|At the level|Check) .*(\n\|.*)*/gm
  const page = readFileSync(path, "utf8").replaceAll(generated, () => tables.shift()!)
  expect(tables).toEqual([])
  await expect(page).toMatchFileSnapshot(path)
})

type Row = ReadonlyArray<string>

const ofLevel = ([level, { holders, needs, startNeeds, startsEmpty }]: [string, (typeof ofLevels)["memory"]]): Row => [
  code(level),
  all(needs),
  all(startNeeds),
  holders === 1 ? "the data of 1 node" : `the data of ${holders} nodes`,
  startsEmpty ? "may hide data that it has shown" : "hides nothing that it has shown"
]

const guaranteed = ({ levels, needs, readAge: { seconds, through }, start, survivesCrash }: Strategy): Row => [
  levels?.map(code).join(", ") ?? (survivesCrash ? "needs none" : code("memory")),
  all(needs.read),
  all(needs.write),
  start === undefined ? "nothing" : ofStart(start),
  seconds === Infinity ? "any" : `${seconds} s${through.length > 0 ? `, through ${all(through)}` : ""}`
]

const ofStart = ({ before, needs, unlessJournal }: NonNullable<Strategy["start"]>): string => {
  const requests = before.map((name) => (name === "read" || name === "write" ? `a ${name}` : code(name))).join(" or ")
  return `${all(needs)} before ${requests}${unlessJournal ? ", unless the node has a journal" : ""}`
}

const excepted = ({ consequence, faults: some, onlyAt, onlyWith, waives }: Exception): Row => {
  const any = either(some.map((fault) => faults[fault])) || "even without a fault"
  const fault = onlyWith === undefined ? any : `${faults[onlyWith]} together with ${any}`
  const condition = onlyAt === undefined ? String.capitalize(fault) : `With ${either(onlyAt.map(code))}, ${fault}`
  return [condition, waives.map(code).join(", "), consequence]
}

const either = (texts: ReadonlyArray<string>): string =>
  new Intl.ListFormat("en-GB", { type: "disjunction" }).format(texts)

const all = (needs: Needs): string => new Intl.ListFormat("en-GB").format(needs) || "nothing"

const code = (text: string): string => `\`${text}\``

/** Strategies with equal cells share a row. The parts of a challenge, such as 3a to 3e, count as one. */
const table = (head: Row, rowsOf: (strategy: Strategy) => ReadonlyArray<Row>): string => {
  const entries = challenges.flatMap(({ id, strategies }) =>
    Object.entries(strategies).flatMap(([name, strategy]) =>
      rowsOf(strategy).map((cells) => ({ challenge: id.replace(/(?<=\d)[a-e]$/, ""), name, cells }))
    )
  )
  const rows = [...Map.groupBy(entries, ({ cells }) => cells.join()).values()].map((same) => {
    const names = [...Map.groupBy(same, ({ challenge }) => challenge)].map(
      ([challenge, own]) => `**${challenge}:** ${Array.dedupe(own.map(({ name }) => code(name))).join(", ")}`
    )
    return [names.join("; ")].concat(same[0]!.cells)
  })
  return format(["Strategies", ...head], rows)
}

const format = (titles: Row, rows: ReadonlyArray<Row>): string =>
  [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n")
