/** Words the declared guarantees of strategies for `docs/guarantees.md`. */
import { Array, Record, String } from "effect"
import type { Challenge, Strategy } from "../../../../src/challenges/Challenge.ts"
import { type Check, checks, type Exception, type Fault, faults } from "../../../../src/challenges/Guarantees.ts"

export type Row = ReadonlyArray<string>

/**
 * A table of the strategies of these challenges, and a list of their exceptions. Strategies with equal guarantees share
 * a row, and those with the same exception share an item. The defaults come first.
 */
export const guaranteesText = (challenges: ReadonlyArray<Challenge>): string => {
  const isMixed = new Set(challenges.map(({ workload }) => workload)).size > 1
  const listed = challenges.flatMap(({ id, strategies }) =>
    Object.entries(strategies).map(([name, strategy], index) => ({
      strategy,
      isDefault: index === 0,
      label: code(name) + (isMixed ? ` of ${id}` : "")
    }))
  )
  const entries = listed.toSorted((one, other) => Number(other.isDefault) - Number(one.isDefault))
  const grouped = (textsOf: (strategy: Strategy) => Row) => {
    const pairs = entries.flatMap(({ label, strategy }) => textsOf(strategy).map((text) => ({ label, text })))
    return [...Map.groupBy(pairs, ({ text }) => text)].map(([text, same]) => [
      Array.dedupe(same.map(({ label }) => label)).join(", "),
      text
    ])
  }
  const shown = challenges.some(hasData)
    ? Object.entries(columns).filter(([, cell]) => entries.some(({ strategy }) => cell(strategy) !== "nothing"))
    : Object.entries({ "A request needs": columns["A write needs"] })
  const rows = grouped((strategy) => [shown.map(([, cell]) => cell(strategy)).join(" | ")])
  const exceptions = grouped(({ exceptions: own = [], start }) => [
    ...(start ? [ofStart(start)] : []),
    ...own.map(excepted)
  ])
  return [
    `<!-- prettier-ignore -->\n${table(["Strategies", ...shown.map(([title]) => title)], rows)}`,
    ...(exceptions.length > 0 ? [exceptions.map((parts) => `- ${parts.join(": ")}`).join("\n")] : [])
  ].join("\n\n")
}

const columns = {
  Levels: ({ levels = ["memory"], survivesCrash }: Strategy) =>
    survivesCrash ? "not needed" : levels.includes("replicated") ? "all" : levels.map(code).join(", "),
  "A read needs": ({ needs }: Strategy) => all(needs.read),
  "A write needs": ({ needs }: Strategy) => all(needs.write),
  "Age of a read": ({ readAge: { seconds, through } }: Strategy) =>
    seconds === Infinity ? "any" : `${seconds} s${through.length > 0 ? `, through ${all(through)}` : ""}`
}

const ofStart = ({ before, needs, unlessJournal }: NonNullable<Strategy["start"]>): string => {
  const requests = either(before.map((name) => (name === "read" || name === "write" ? `a ${name}` : code(name))))
  const unless = unlessJournal ? ", unless its disk has its earlier writes" : ""
  return `After its start, a node has to reach ${all(needs)} before it answers ${requests}${unless}.`
}

const excepted = ({ consequence, faults: some, onlyAt, onlyWith, waives }: Exception): string => {
  const fault = onlyWith === undefined ? ofFaults(some) : `${ofFaults([onlyWith])}, together with ${ofFaults(some)},`
  const condition =
    onlyAt === undefined ? String.capitalize(fault) : `At the level ${either(onlyAt.map(code))}, ${fault}`
  return `${condition} can break ${ofChecks(waives)}. ${consequence}`
}

/** Names faults, and sums up a long list of them. */
const ofFaults = (some: ReadonlyArray<Fault>): string => {
  if (some.length > Record.size(faults) / 2) {
    return "almost any fault"
  }
  const complete = Object.entries(terms).filter(([, members]) => members.every((member) => some.includes(member)))
  const nameOf = (fault: Fault) => complete.find(([, members]) => members.includes(fault))?.[0] ?? faults[fault]
  return either(Array.dedupe(some.map(nameOf))) || "even a run without faults"
}

/** The page defines these terms, each of which stands for all of its faults. */
const terms: { readonly [term: string]: ReadonlyArray<Fault> } = {
  "any partition": ["partition", "lastingPartition", "multiwayPartition", "linkFailure", "asymmetricPartition"],
  "overlapping restarts": ["overlappingRestarts"]
}

const ofChecks = (some: ReadonlyArray<Check>): string => {
  const others = Array.difference(Record.keys(checks), some)
  return others.length <= 2 ? `every check except ${all(others.map(code))}` : all(some.map(code))
}

const hasData = ({ workload }: Challenge): boolean => workload !== "echo" && workload !== "unique-ids"

const either = (texts: Row): string => new Intl.ListFormat("en-GB", { type: "disjunction" }).format(texts)

export const all = (texts: Row): string => new Intl.ListFormat("en-GB").format(Array.dedupe(texts)) || "nothing"

export const code = (text: string): string => `\`${text}\``

export const table = (titles: Row, rows: ReadonlyArray<Row>): string =>
  [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n")
