/** Words the declared guarantees of strategies for `docs/guarantees.md`. */
import { Array, Record, String } from "effect"
import type { Challenge, Strategy } from "../../../../src/challenges/Challenge.ts"
import * as Guarantees from "../../../../src/challenges/Guarantees.ts"
import { type Check, checks, type Exception, type Fault, faults } from "../../../../src/challenges/Guarantees.ts"

export type Row = ReadonlyArray<string>

/**
 * A table of the strategies of these challenges, and a list of their exceptions. Strategies with equal guarantees share
 * a row, and those with the same exception share an item. The defaults come first. A {@link common} exception is only
 * named.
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
    : Object.entries({ Needs: columns.Needs })
  const rows = grouped((strategy) => [shown.map(([, cell]) => cell(strategy)).join(" | ")])
  const exceptions = grouped(({ exceptions: own = [], start }) => [
    ...(start ? [ofStart(start)] : []),
    ...own.map((exception) => nameOfCommon(excepted(exception)) ?? excepted(exception))
  ])
  const items = [...Map.groupBy(exceptions, ([labels]) => labels)].map(([labels, same]) =>
    [`- ${labels}:`, ...same.map(([, text]) => text)].join(same.length > 1 ? "\n  - " : " ")
  )
  return [
    `<!-- prettier-ignore -->\n${table(["Strategies", ...shown.map(([title]) => title)], rows)}`,
    ...(exceptions.length > 0 ? [items.join("\n")] : [])
  ].join("\n\n")
}

/** The list that explains the {@link common} exceptions. */
export const commonText = (): string =>
  Object.entries(common)
    .map(([name, exception]) => `- **${name}:** ${excepted(exception)}`)
    .join("\n")

/** The exceptions that the strategies of several challenges have, by their names on the page. */
const common: Readonly<Record<string, Exception>> = {
  "Hidden data": Guarantees.replicated.exceptions![0]!,
  Contention: Guarantees.racing.exceptions![0]!,
  "Forgotten votes": Guarantees.raft.exceptions![0]!,
  "Reused positions": Guarantees.reusesPositions,
  "Positions from a wrong clock": Guarantees.leaderless().exceptions!.at(-1)!,
  "Repeated writes": Guarantees.appliesTwice("uniqueness", "consistency")
}

const nameOfCommon = (text: string): string | undefined => {
  const found = Object.entries(common).find(([, exception]) => excepted(exception) === text)
  return found && `[${found[0]}](#common-exceptions).`
}

const columns = {
  Levels: ({ levels = ["memory"], survivesCrash }: Strategy) =>
    survivesCrash ? "not needed" : levels.includes("replicated") ? "all" : levels.map(code).join(", "),
  Needs: ({ needs: { read, write } }: Strategy) =>
    all(read) === all(write)
      ? all(read)
      : `${read.length > 0 ? `${all(read)} to read, and ` : ""}${all(write)} to write`,
  Age: ({ readAge: { seconds, through } }: Strategy) =>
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
