/** Words the declared guarantees of strategies for the page of their challenge. */
import { Array, String } from "effect"
import { type Challenge, defaultStrategy, type Strategy } from "../../../../src/challenges/Challenge.ts"
import { type Exception, type Fault, faults, type Needs, ofLevels } from "../../../../src/challenges/Guarantees.ts"

export type Row = ReadonlyArray<string>

/** The defaults of these challenges in sentences, and their other strategies in a table. */
export const guaranteesText = (challenges: ReadonlyArray<Challenge>): string => {
  const isMixed = new Set(challenges.map(({ workload }) => workload)).size > 1
  const entries = challenges.flatMap((challenge) =>
    Object.entries(challenge.strategies).map(([name, strategy]) => ({
      challenge,
      strategy,
      label: code(name) + (isMixed ? ` of ${challenge.id}` : ""),
      isDefault: name === defaultStrategy(challenge)
    }))
  )
  const defaults = entries.filter(({ isDefault }) => isDefault)
  const others = entries.filter(({ label }) => defaults.every((entry) => entry.label !== label))
  const sections = [...Map.groupBy(defaults, ofDefault)].map(([text, same]) => {
    const ids = all(same.map(({ challenge }) => challenge.id))
    const names = all(same.map(({ challenge }) => code(defaultStrategy(challenge))))
    return `### ${names}, the ${same.length > 1 && names.includes(" ") ? "defaults" : "default"} of ${ids}\n\n${text}`
  })
  return [...sections, ...(others.length > 0 ? [ofOthers(others)] : [])].join("\n\n")
}

interface Entry {
  readonly challenge: Challenge
  readonly strategy: Strategy
  readonly label: string
}

const ofCrashes: ReadonlyArray<Fault> = ["restart", "overlappingRestarts", "crashStop"]

const ofPartitions: ReadonlyArray<Fault> = ["partition", "lastingPartition", "multiwayPartition"]

const ofDefault = (entry: Entry): string => {
  const { exceptions = [] } = entry.strategy
  const under = (some: ReadonlyArray<Fault>) =>
    exceptions.filter(({ faults: own, onlyWith }) => some.some((fault) => own.includes(fault) || fault === onlyWith))
  const crashes = under(ofCrashes)
  const partitions = Array.difference(under(ofPartitions), crashes)
  const rest = Array.difference(exceptions, [...crashes, ...partitions])
  return [
    ["After a crash:", [...afterCrash(entry), ...crashes.map(excepted)]] as const,
    ["During a partition:", [...duringPartition(entry), ...partitions.map(excepted)]] as const,
    ["Under other faults:", rest.map(excepted)] as const
  ]
    .flatMap(([title, items]) => (items.length > 0 ? `${title}\n\n${list(items)}` : []))
    .join("\n\n")
}

const afterCrash = ({ challenge, strategy }: Entry): Row => {
  const { levels = ["memory"], needs, start, survivesCrash } = strategy
  if (!hasData(challenge)) {
    const ids = challenge.workload === "unique-ids" ? ", and almost never repeats an id" : ""
    return [`The node has no data to lose. It answers as soon as it has restarted${ids}.`]
  }
  const ofLevel = (level: keyof typeof ofLevels) => {
    const { holders, needs: further, startNeeds, startsEmpty } = ofLevels[level]
    const price = ` Every request then needs ${all(further)}, and a start needs ${all(startNeeds)}.`
    if (needs.write.includes("a majority's leader")) {
      return startsEmpty
        ? "The node restarts empty, and the leader sends it the data again."
        : "No acknowledged write is lost."
    }
    if (!startsEmpty) {
      const cause =
        holders > 1
          ? "A second node has every acknowledged write, so a single restart"
          : "The node reads its writes back from its disk, so a restart"
      return `${cause} loses none of them, and hides no data that the node has shown.${further.length > 0 ? price : ""}`
    }
    return challenge.flags.nodeCount === 1
      ? "The node restarts empty, so all acknowledged writes are lost."
      : "An acknowledged write is lost if no other node has received it yet. The node restarts empty and gets the other " +
          "writes back from its peers. Until then, its reads can lack data that it has shown."
  }
  return [
    ...(survivesCrash
      ? ["No acknowledged write is lost, because the store has it. The restarted node hides no data that it has shown."]
      : levels.map((level) => `${atLevels([level])}, ${String.uncapitalize(ofLevel(level))}`)),
    ...(start === undefined ? [] : [`After its start, a node has to reach ${ofStart(start)}.`])
  ]
}

const duringPartition = ({ challenge, strategy: { needs, readAge, start } }: Entry): Row => {
  const answers = (requests: string, some: Needs) =>
    some.length === 0
      ? `A node answers ${requests} even if it reaches no other server.`
      : `A node answers ${requests} as long as it reaches ${all(some)}.` +
        (some.includes("the store")
          ? " A partition separates only the nodes, so each of them still reaches the store."
          : "")
  if (!hasData(challenge)) {
    return [answers("all requests", needs.write)]
  }
  if (challenge.flags.nodeCount === 1) {
    return ["There is only one node, so no partition affects it."]
  }
  return [
    ...(all(needs.read) === all(needs.write)
      ? [answers("reads and writes", needs.read)]
      : [answers("reads", needs.read), answers("writes", needs.write)]),
    ...(start === undefined ? [] : [`A node that has just started still has to reach ${ofStart(start)}.`]),
    readAge.seconds === 0
      ? "A read that succeeds includes every acknowledged write."
      : `A read includes the writes that were acknowledged ${readAge.seconds} s earlier, if ${through(readAge.through)}. ` +
        (readAge.through.includes("every node")
          ? "So while any node is cut off, new writes stay invisible, on both sides of the partition."
          : "Otherwise the read can lack them."),
    "No acknowledged write is lost, and all nodes agree after the partition has healed."
  ]
}

const through = (needs: Needs): string => {
  const [servers, links] = [needs.filter((need) => !(need in ofLinks)), needs.flatMap((need) => ofLinks[need] ?? [])]
  return all([...(servers.length > 0 ? [`the writing and the reading node reach ${all(servers)}`] : []), ...links])
}

const ofLinks: { readonly [need: string]: string } = {
  "any route": "some route joins the two",
  "a direct link": "the link between the writing and the reading node works",
  "every link": "every link works"
}

/** Strategies with equal guarantees share a row, and those with the same exception share an item. */
const ofOthers = (entries: ReadonlyArray<Entry>): string => {
  const grouped = (textsOf: (strategy: Strategy) => Row) => {
    const pairs = entries.flatMap(({ label, strategy }) => textsOf(strategy).map((text) => ({ label, text })))
    return [...Map.groupBy(pairs, ({ text }) => text)].map(([text, same]) => [
      Array.dedupe(same.map(({ label }) => label)).join(", "),
      text
    ])
  }
  const shown = Object.entries(
    hasData(entries[0]!.challenge) ? columns : { "A request needs": columns["A write needs"] }
  ).filter(([, cell]) => entries.some(({ strategy }) => cell(strategy) !== "nothing"))
  const rows = grouped((strategy) => [shown.map(([, cell]) => cell(strategy)).join(" | ")])
  const exceptions = grouped((strategy) => (strategy.exceptions ?? []).map(excepted))
  return [
    "### The other strategies",
    "[Durability](durability.md#how-to-read-the-guarantees) explains the columns.",
    `<!-- prettier-ignore -->\n${table(["Strategies", ...shown.map(([title]) => title)], rows)}`,
    ...(exceptions.length > 0 ? ["These are their exceptions:", list(exceptions.map((parts) => parts.join(": ")))] : [])
  ].join("\n\n")
}

const columns = {
  Levels: ({ levels = ["memory"], survivesCrash }: Strategy) =>
    survivesCrash ? "needs none" : levels.map(code).join(", "),
  "A read needs": ({ needs }: Strategy) => all(needs.read),
  "A write needs": ({ needs }: Strategy) => all(needs.write),
  "A start needs": ({ start }: Strategy) => (start === undefined ? "nothing" : ofStart(start)),
  "Age of a read": ({ readAge: { seconds, through: some } }: Strategy) =>
    seconds === Infinity ? "any" : `${seconds} s${some.length > 0 ? `, through ${all(some)}` : ""}`
}

const ofStart = ({ before, needs, unlessJournal }: NonNullable<Strategy["start"]>): string => {
  const requests = either(before.map((name) => (name === "read" || name === "write" ? `a ${name}` : code(name))))
  return `${all(needs)} before it answers ${requests}${unlessJournal ? ", unless its disk has its earlier writes" : ""}`
}

const excepted = ({ consequence, faults: some, onlyAt, onlyWith, waives }: Exception): string => {
  const any = either(some.map((fault) => faults[fault])) || "even a run without faults"
  const fault = onlyWith === undefined ? any : `${faults[onlyWith]} together with ${any}`
  const condition = onlyAt === undefined ? String.capitalize(fault) : `${atLevels(onlyAt)}, ${fault}`
  return `${condition} can break ${all(waives.map(code))}. ${consequence}`
}

const atLevels = (levels: Row): string =>
  String.capitalize(
    either(levels.map((level) => (level === "memory" ? "by default" : `with \`--durability ${level}\``)))
  )

const hasData = ({ workload }: Challenge): boolean => workload !== "echo" && workload !== "unique-ids"

const either = (texts: Row): string => new Intl.ListFormat("en-GB", { type: "disjunction" }).format(texts)

export const all = (texts: Row): string => new Intl.ListFormat("en-GB").format(Array.dedupe(texts)) || "nothing"

export const code = (text: string): string => `\`${text}\``

const list = (items: Row): string => items.map((item) => `- ${item}`).join("\n")

export const table = (titles: Row, rows: ReadonlyArray<Row>): string =>
  [titles, titles.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n")
