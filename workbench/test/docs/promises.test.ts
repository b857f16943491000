/** Generates the manual's tables of promises. After changing a declaration, run this file with `-u`. */
import { expect, it } from "@effect/vitest"
import { Array, String } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { Strategy } from "../../../src/challenges/Challenge.ts"
import { type Exception, faults, type Needs } from "../../../src/challenges/Promises.ts"
import { challenges } from "../../../src/challenges/registry.ts"

it("the manual lists the promises and the exceptions that the strategies declare", async () => {
  const path = join(import.meta.dirname, "../../../docs/durability.md")
  const tables = [
    table(["Levels", "A read needs", "A write needs", "Age of a read"], (strategy) => [promised(strategy)]),
    table(["Fault", "Consequence"], ({ exceptions = [] }) => exceptions.map(excepted))
  ]
  const page = readFileSync(path, "utf8").replaceAll(/^\| Strategies .*(\n\|.*)*/gm, () => tables.shift()!)
  expect(tables).toEqual([])
  await expect(page).toMatchFileSnapshot(path)
})

type Row = ReadonlyArray<string>

const promised = ({ levels, needs, races, readAge: { seconds, through }, survivesCrash }: Strategy): Row => [
  levels?.map(code).join(", ") ?? (survivesCrash ? "needs none" : code("memory")),
  all(needs.read),
  all(needs.write) + (races ? " (races)" : ""),
  seconds === Infinity ? "any" : `${seconds} s${through.length > 0 ? `, through ${all(through)}` : ""}`
]

const excepted = ({ consequence, faults: some, onlyAt, onlyWith }: Exception): Row => {
  const any = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(some.map((fault) => faults[fault]))
  const fault = onlyWith === undefined ? any : `${faults[onlyWith]} together with ${any}`
  return [onlyAt === undefined ? String.capitalize(fault) : `With ${code(onlyAt)}, ${fault}`, consequence]
}

const all = (needs: Needs): string => needs.join(" and ") || "nothing"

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
  const titles = ["Strategies", ...head]
  return [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n")
}
