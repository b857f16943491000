/**
 * Writes the figures that a page's commands have printed into that page. Simulated runs repeat exactly, so the page must
 * equal the result, and `vitest -u` updates it. Each function throws if the page shows something that was not printed.
 */
import { assert } from "@effect/vitest"
import * as Markdown from "./Markdown.ts"

/** The output of each command line of a page. */
export type Outputs = ReadonlyMap<string, string>

/**
 * Updates the numbers in the lines of output that a page shows. All other words must have been printed as they are shown.
 * `…` stands for one or more words that differ between runs in real time.
 */
export const inOutput = (page: string, outputs: Outputs): string => {
  const printed = [...outputs.values()].flatMap((output) => output.split("\n").map(words))
  const shown = new Set(Markdown.shown(page))
  const updated = (line: string): string => {
    const candidates = printed.map((candidate) => align(candidate, words(line))).filter((one) => one !== undefined)
    const changes = (candidate: ReadonlyArray<string>) =>
      words(line).filter((word, at) => word !== candidate[at]).length
    const [closest] = candidates.toSorted((one, other) => changes(one) - changes(other))
    assert.isDefined(closest, `No command prints this line: ${line}\n`)
    let next = 0
    return line.replaceAll(/\S+/g, () => closest[next++]!)
  }
  return page.replaceAll(/^.+$/gm, (line) => (shown.has(line) ? updated(line) : line))
}

/** Updates each table of strategies from the comparisons that stand between that table and the previous one. */
export const inComparisons = (page: string, outputs: Outputs): string => {
  let [done, rest] = ["", page]
  for (const table of Markdown.tables(page, "Strategy").filter(({ raw }) => raw.includes("Messages per operation"))) {
    const before = rest.slice(0, rest.indexOf(table.raw))
    const printed = Markdown.commands(before).flatMap(({ line }) => (isComparison(line) ? outputs.get(line)! : []))
    done += before + Markdown.withCells(table, (row) => cellsOf(rowOf(printed, Markdown.nameIn(row["Strategy"])!)))
    rest = rest.slice(before.length + table.raw.length)
  }
  return done + rest
}

export const isComparison = (line: string): boolean => line.startsWith("npx glomers compare ")

/** Updates the table of topologies, from the output of a test on each topology. */
export const inTopologies = (page: string, outputs: Outputs): string =>
  inTable(page, "Topology", (row) => {
    const output = outputs.get(Markdown.nameIn(row["Topology"])!)
    const printed = output === undefined ? undefined : rowOf([output], "3d")
    return printed === undefined ? {} : { ...cellsOf(printed), Verdict: printed["verdict"]! }
  })

/** Updates README's table from the output of `npm start`. Only challenges with limits have latencies there. */
export const inResults = (readme: string, output: string): string => {
  const ids = Markdown.rows(readme, "Simulated").map(challengeOf)
  assert.deepStrictEqual(
    ids,
    rowsOf(output).map((row) => row["challenge"])
  )
  return inTable(readme, "Simulated", (row) => {
    const printed = rowOf([output], challengeOf(row))
    const { "Maximum ms": maximum, "Median ms": median, "Messages per operation": cost } = cellsOf(printed)
    const figures = [
      printed["msgs/op"] === "0" ? 0 : cost,
      ...(printed["max ms"]!.includes("<") ? [median, maximum] : [])
    ]
    return { Default: `\`${printed["strategy"]}\``, Simulated: figures.join(" / ") }
  })
}

const challengeOf = (row: Markdown.Row): string => /\d\w?/.exec(row["Challenge"]!)![0]

const inTable = (page: string, column: string, replace: (row: Markdown.Row) => Markdown.Row): string => {
  const [table] = Markdown.tables(page, column)
  return page.replace(table!.raw, () => Markdown.withCells(table!, replace))
}

/** The manuals' heading of each printed column. */
const headings = {
  "msgs/op": "Messages per operation",
  "chars/op": "Characters per operation",
  "median ms": "Median ms",
  "max ms": "Maximum ms"
}

/** The figures of a printed row under the manuals' headings, without the limits that are printed beside them. */
const cellsOf = (printed: Markdown.Row): Markdown.Row =>
  Object.fromEntries(
    Object.entries(headings).flatMap(([column, heading]) => {
      const [figure] = words(printed[column] ?? "")
      return figure === "" ? [] : [[heading, column === "msgs/op" ? Number(figure).toFixed(2) : figure!]]
    })
  )

/** The printed row of a strategy or a challenge. */
const rowOf = (outputs: ReadonlyArray<string>, name: string): Markdown.Row => {
  const found = outputs.flatMap(rowsOf).filter((row) => (row["challenge"] ?? row["strategy"]) === name)
  assert.lengthOf(found, 1, `The commands above the table must print one row for ${name}`)
  return found[0]!
}

/** The rows of the first table in an output. The rule below its headings marks the columns. */
const rowsOf = (output: string): ReadonlyArray<Markdown.Row> => {
  const lines = output.split("\n")
  const rule = lines.findIndex((line) => /^─[─ ]+$/.test(line))
  const cells = (line: string) =>
    Array.from(lines[rule]!.matchAll(/─+/g), ({ 0: { length }, index }) => line.slice(index, index + length).trim())
  const columns = cells(lines[rule - 1]!)
  return lines
    .slice(rule + 1, lines.indexOf("", rule))
    .map((line) => Object.fromEntries(cells(line).map((cell, index) => [columns[index], cell])))
}

/** The shown words with the numbers of the printed ones, unless the two lines differ in more than their numbers. */
const align = (printed: ReadonlyArray<string>, shown: ReadonlyArray<string>): ReadonlyArray<string> | undefined => {
  const [[word, ...rest], [expected, ...others]] = [printed, shown]
  if (word === undefined || expected === undefined) {
    return word === expected ? [] : undefined
  }
  const isOpen = expected.startsWith("…")
  const tail = isOpen || word === expected || (isNumber(word) && isNumber(expected)) ? align(rest, others) : undefined
  return tail === undefined ? (isOpen ? align(rest, shown) : undefined) : [isOpen ? expected : word, ...tail]
}

const isNumber = (word: string): boolean => /^\d+(\.\d+)?$/.test(word)

const words = (line: string): ReadonlyArray<string> => line.trim().split(/\s+/)
