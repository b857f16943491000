/** Anomalies of transactions over registers or lists. In their facts, transaction 1 is shown as T1. */
import { canonical, label } from "../../data/JsonValue.ts"
import { list } from "../../data/list.ts"
import { type Citations, type Common, type Descriptions } from "./Description.ts"

/** A value of a register, or the last element of a list. It is null before the first write. */
export type Version = { over: "registers" | "lists"; key: unknown; value: unknown }

/** A version, and the value or the list that a read of its key returned. */
type Read = Version & { read: unknown }

/**
 * What shows that a version came before the next. For a list, `reader` read a list with the version, and with or
 * without the next element. For a register, `earlier` had the version, and `later` began afterwards and had the next.
 */
export type Witness =
  | { reader: number; hasNext: boolean }
  | { earlier: number; later: number; order: "process" | "realtime"; verb: "read" | "wrote" }

/** Why one transaction precedes another: by a version and the value that replaced it, a process, or real time. */
export type Dependency = { from: number; to: number } & (
  | (Version & { relation: "ww" | "wr" | "rw"; next: unknown; shownBy?: Witness })
  | { relation: "process"; process: number }
  | { relation: "realtime" }
)

/** `reader` read or wrote a version, though it had seen `written` of `writer`, `through` other transactions. */
export type Miss = Version & {
  reader: number
  verb: "read" | "wrote"
  writer: number
  written: unknown
  through: ReadonlyArray<number>
}

/** The value of one transaction was in place at the entry `since`, and that of another was current at `until`. */
type Overwrite = Version & { from: number; since: number; to: number; next: unknown; until: number }

/** A cycle that follows if, on some keys, `value` was written before `next`. */
type Assumed = { assumed: ReadonlyArray<Version & { next: unknown }>; steps: ReadonlyArray<Dependency> }

const state = ({ key, over, value }: Version): string =>
  `key ${label(key)} = ${over === "registers" ? label(value) : value === null ? "[]" : `[… ${label(value)}]`}`

const wrote = (version: Version): string =>
  version.over === "lists" ? `appended ${label(version.value)} to key ${label(version.key)}` : `wrote ${state(version)}`

const replaced = ({ over }: Version): string => (over === "lists" ? "appended" : "replaced it by")

const content = ({ over, read }: Pick<Read, "over" | "read">): string =>
  over === "lists" && Array.isArray(read) ? `[${read.map(label).join(", ")}]` : label(read)

const observed = (version: Version): string =>
  version.over === "lists" ? `${label(version.value)} in the list of key ${label(version.key)}` : state(version)

const names = (numbers: ReadonlyArray<number>): string => numbers.map((number) => `T${number}`).join(", ")

const dependency = (step: Dependency): string => {
  const [first, second] = [`T${step.from}`, `T${step.to}`]
  switch (step.relation) {
    case "realtime":
      return `${first} had ended before ${second} began`
    case "process":
      return `process ${step.process} ran ${first} before ${second}`
    case "wr":
      return `${first} ${wrote(step)}, which ${second} read`
    default:
      return `${first} ${step.relation === "ww" ? wrote(step) : `read ${state(step)}`} before ${second} ${replaced(step)} ${label(step.next)}${witness(step)}`
  }
}

const witness = ({ next, shownBy, value }: Version & { next: unknown; shownBy?: Witness }): string => {
  if (shownBy === undefined) {
    return ""
  }
  if ("reader" in shownBy) {
    return ` (T${shownBy.reader} read ${label(value)} ${shownBy.hasNext ? "before" : "without"} ${label(next)} in that list)`
  }
  const { earlier, later, order, verb } = shownBy
  const after = order === "process" ? `its process had run T${earlier}` : `T${earlier} had ended`
  return ` (T${later} ${verb} ${label(next)} after ${after} with ${label(value)})`
}

const atomicWrites = "all writes of a transaction have to take effect in one step, and in the same order at every node."

const contradiction = {
  headline: "Both cannot be right.",
  inGeneral:
    "transactions are serializable only if each takes effect in one step, in an order on which all nodes agree. Nodes that answer alone can only promise less, such as read committed.",
  blames: "all"
} as const

const cycle = (meaning: string) => ({
  ...contradiction,
  meaning,
  sentence: ({ steps, transactions = [] }: Common & { steps: ReadonlyArray<Dependency> }, { cast }: Citations) =>
    `${cast}${steps.map(dependency).join("; ")}; so ${members(steps.length, transactions.length)} would have to come before itself`
})

const members = (count: number, all: number): string =>
  count >= all
    ? count === 1
      ? "it"
      : "each of them"
    : `${count === 1 ? "" : "each of "}${list(Array.from({ length: count }, (_, index) => `T${index + 1}`))}`

/** The members of the cycles come first among the transactions. Any others only show what a step rests on. */
const everyOrder = (cycles: ReadonlyArray<Assumed>, all: ReadonlyArray<string>): string => {
  const { size } = new Set(cycles.flatMap(({ steps }) => steps.map(({ from }) => from)))
  const witnesses = all.length > size ? `, given what ${all.slice(size).join(", ")} read` : ""
  return `${all.slice(0, size).join(", ")} depend on each other in a cycle, whatever the order of their writes${witnesses}`
}

const dirtyWrite = { headline: "Two writes, out of order.", inGeneral: atomicWrites }

const changed = (meaning: string) => ({
  headline: "The reply changes the request.",
  isRoot: true as const,
  meaning,
  sentence: (facts: { asked: unknown; answered: unknown; keyType?: string | undefined }, { T }: Citations) =>
    `${T(1)} was asked for as ${canonical(facts.asked)} and came back as ${canonical(facts.answered)}` +
    (facts.keyType === undefined ? "" : `. A key became ${facts.keyType}, so Maelstrom cannot judge the run`)
})

const lostWrite = {
  name: "lost-write",
  headline: "A write is gone.",
  inGeneral: "an acknowledged write has to reach every node, and only a later write may replace it."
}

export const transactions = {
  G0: { ...cycle("Dirty write: two transactions write the same two keys, and each wins one."), ...dirtyWrite },
  G1c: {
    ...cycle("Circular information flow: each of two transactions read what the other wrote."),
    headline: "Each came before the other.",
    inGeneral: atomicWrites
  },
  "G-single-item": cycle("Read skew: a transaction saw one write of another, and missed a second one."),
  "G-nonadjacent-item": cycle("Long fork: two readers saw two writes in opposite order."),
  "G2-item": cycle("Write skew: each of two transactions read what the other was about to change."),
  "unnamed-cycle": {
    ...contradiction,
    meaning: "Transactions depend on each other in a cycle that a consistency model does not allow.",
    sentence: ({ count, model }: { count: number; model: string }) =>
      `${count} transactions depend on each other in a cycle that ${model} does not allow`
  },
  "cycle-in-every-order": {
    ...contradiction,
    meaning: "Every possible order of the writes leads to a cycle that a consistency model does not allow.",
    sentence: ({ cycles, transactions = [] }: Common & { cycles: ReadonlyArray<Assumed> }, { T }) =>
      [
        everyOrder(
          cycles,
          transactions.map((_, index) => T(index + 1))
        ),
        ...cycles.map(({ assumed, steps }) => {
          const orders = assumed.map(
            ({ key, next, value }) => `key ${label(key)} got ${label(value)} before ${label(next)}`
          )
          return `If ${[...new Set(orders)].join(" and ")}: ${steps.map(dependency).join("; ")}`
        })
      ].join(". ")
  },
  "interleaved-writes": {
    ...dirtyWrite,
    name: "G0",
    meaning: "With --strict, the times of reads can show this order too.",
    sentence: ({ steps }: { steps: ReadonlyArray<Overwrite> }, { cast }) =>
      `${cast}${steps
        .map(
          ({ from, key, next, since, to, until, value }) =>
            `key ${label(key)} went from T${from}'s ${label(value)}, in place at entry ${since}, to T${to}'s ` +
            `${label(next)}, current at entry ${until}`
        )
        .join("; ")}; so their writes were interleaved`,
    blames: "all"
  },
  G1a: {
    headline: "That was never written.",
    meaning: "Aborted read: a transaction read a write of one that was aborted.",
    sentence: (facts: Version, { T }) =>
      `${T(1)} ${wrote(facts)} and was aborted, but ${T(2)} read this ${facts.over === "lists" ? "element" : "value"}`,
    inGeneral: "a node may apply the writes of a transaction only once that transaction can no longer fail."
  },
  G1b: {
    headline: "Read before it was done.",
    meaning: "Intermediate read: a transaction read a value that its writer then replaced.",
    // `last` is undefined if the reply lacks one of the two writes.
    sentence: (facts: Version & { last: unknown; isOwn: boolean }, { T }) =>
      (facts.last === undefined
        ? `${T(1)} was asked to write ${state(facts)} and then to change it, and its answer does not have both writes`
        : `${T(1)} ${wrote(facts)} and then ${replaced(facts)} ${label(facts.last)}`) +
      `, but ${facts.isOwn ? "it" : T(2)} read ${facts.over === "lists" ? "an intermediate state of the list" : "the intermediate value"}`,
    inGeneral: "only the last write of a transaction to a key may ever become visible, on other nodes as well."
  },
  internal: {
    headline: "A transaction contradicts itself.",
    meaning: "A read does not return what its own transaction last wrote or read there.",
    // `before` is the transaction's earlier read, if it did not write the version.
    sentence: (facts: Read & { before: unknown }, { T }) =>
      `${T(1)} ${facts.before === undefined ? wrote(facts) : `read key ${label(facts.key)} = ${content({ ...facts, read: facts.before })}`}` +
      `, but then read ${content(facts)} there`,
    inGeneral: "a read has to return what its own transaction last wrote or read there."
  },
  "lost-update": {
    ...contradiction,
    headline: "Two updates, and only one counts.",
    meaning: "Two transactions read the same value, and both replaced it.",
    sentence: (facts: Version & { written: ReadonlyArray<unknown> }, { T }) =>
      `${T(1)} and ${T(2)} both read ${state(facts)} and ${facts.over === "lists" ? "appended to it," : "replaced it, by"} ` +
      `${facts.written.map(label).join(" and ")}, so that one of them did not see the other's update`
  },
  "incompatible-order": {
    headline: "Two reads of a list disagree.",
    meaning: "Of two reads of a list, neither is a prefix of the other.",
    sentence: (facts: Read & { other: unknown }, { T }) =>
      `${T(1)} read key ${label(facts.key)} as ${content(facts)}, and ${T(2)} as ` +
      `${content({ ...facts, read: facts.other })}, and neither list is a prefix of the other: elements were lost, or changed places`,
    blames: "all"
  },
  "duplicate-elements": {
    headline: "One element, twice.",
    meaning: "An element was appended once, and is in the list twice.",
    sentence: (facts: Read, { T }) =>
      `${T(1)} read key ${label(facts.key)} as ${content(facts)}, but ${label(facts.value)} was appended only once`
  },
  "dirty-update": {
    headline: "An aborted write stayed.",
    meaning: "A transaction appended behind an aborted write, which is also G1a.",
    sentence: (facts: Version & { next: unknown; reader?: number }, { T }) =>
      `${T(1)} ${wrote(facts)} and was aborted, but ${T(2)} appended ${label(facts.next)} behind it` +
      (facts.reader === undefined ? "" : `, as ${T(facts.reader)} read`)
  },
  "torn-transaction": {
    headline: "A list has a part of a transaction.",
    meaning: "A list has the appends of a transaction incompletely, or in another order.",
    sentence: (facts: Read & { next: unknown }, { T }) =>
      `${T(1)} ${wrote(facts)} before it appended ${label(facts.next)}, but ${T(2)} read ${content(facts)}`
  },
  "cyclic-versions": {
    ...contradiction,
    meaning: "The values of a key have no order: 1 was replaced by 2, and 2 by 1.",
    sentence: (facts: { key: unknown; values: ReadonlyArray<unknown>; sources: ReadonlyArray<string> }) =>
      `The values ${facts.values.map(label).join(", ")} of key ${label(facts.key)} would each have to come before the ` +
      `others (as told by ${facts.sources.join(", ")})`
  },
  "future-read": {
    headline: "A value was read before it was written.",
    meaning: "A transaction read its own later write, or a write that had not begun.",
    sentence: (facts: Version & { isOwn: boolean }, { T }) =>
      `${T(1)} read ${observed(facts)} before ` +
      (facts.isOwn
        ? `it ${facts.over === "lists" ? "appended that" : "wrote this value"} itself`
        : `${T(2)}, ${facts.over === "lists" ? "which appended it" : "the first to write this value"}, had begun`)
  },
  "garbage-read": {
    headline: "No client wrote that.",
    meaning: "A transaction read a value that no client ever wrote to that key.",
    sentence: (facts: Version, { T }) =>
      `${T(1)} read ${observed(facts)}, ` +
      `${facts.over === "lists" ? "which no client ever appended" : "a value that no client ever wrote"} there`,
    inGeneral: "a key is null until a client of this test writes it. A node must not keep the data of an earlier test."
  },
  "fractured-read": {
    ...contradiction,
    meaning: "A transaction saw only one of two writes of another.",
    sentence: ({ misses }: { misses: ReadonlyArray<Miss> }, { cast }) =>
      `${cast}${misses
        .map(
          (miss) =>
            `T${miss.reader} saw what T${miss.writer} wrote${miss.through.length > 0 ? `, through ${names(miss.through)},` : ""} ` +
            `but read ${state(miss)} and not its ${label(miss.written)}`
        )
        .join("; ")}`,
    inGeneral: atomicWrites
  },
  "broken-session": {
    ...contradiction,
    meaning: "A client missed a write that the guarantees of its session make visible.",
    // Without misses, the transactions read from each other in a cycle.
    sentence: ({ misses, transactions = [] }: Common & { misses: ReadonlyArray<Miss> }, { cast }) =>
      cast +
      (misses
        .map(
          (miss) =>
            `T${miss.reader} ${miss.verb} ${state(miss)} where T${miss.writer}'s ${label(miss.written)} of key ` +
            `${label(miss.key)} was to be seen${miss.through.length > 0 ? `, through ${names(miss.through)}` : ""}`
        )
        .join("; ") || `each of ${names(transactions.map((_, index) => index + 1))} read what came of it`)
  },
  "changed-transaction": changed("A reply has other micro-operations than its request."),
  "changed-write": changed("A write came back with another value."),
  "copies-disagree": {
    name: "final-reads-disagree",
    headline: "The nodes disagree.",
    meaning: "Two nodes return different values of a key, neither of which can have appeared during the final reads.",
    sentence: (
      facts: Omit<Version, "value"> & {
        count: number
        of: number
        reads: ReadonlyArray<{ node: string; read: unknown }>
      }
    ) =>
      `The final reads disagree on ${facts.count} of ${facts.of} keys: of key ${label(facts.key)}, ` +
      facts.reads.map(({ node, read }) => `${node} says ${content({ ...facts, read })}`).join(", "),
    inGeneral:
      "nodes agree in the end only if every write reaches every node, and if all keep the same one of two writes, in any order of arrival. That takes a version that no other write has.",
    blames: "all"
  },
  "unheard-writes": {
    headline: "A node never shows the writes of others.",
    meaning: "A node that disagrees in the end has never returned a write that another node acknowledged.",
    sentence: (facts: Read & { node: string; origin: string }, { T }) =>
      `No read at ${facts.node} ever showed what another node wrote: ${T(1)} wrote ${state(facts)} at ${facts.origin}, ` +
      `and in the end ${T(2)} read ${content(facts)} at ${facts.node}`,
    inGeneral: lostWrite.inGeneral
  },
  "unread-write": {
    ...lostWrite,
    meaning: "A write was acknowledged, and is missing from reads that should contain it.",
    // `isFinal` is false only in runs that were stored in format 2 or earlier.
    sentence: (facts: Read & { isFinal: boolean; count: number }, { T }) =>
      `${T(1)} ${wrote(facts)} and was acknowledged, but ` +
      (facts.isFinal
        ? `the final reads do not contain it: ${T(2)} read ${content(facts)}`
        : `no read returned it: ${T(2)} read ${content(facts)} at the same node, which already had later writes`) +
      (facts.count === 1 ? "" : ` (the first of ${facts.count} lost ${facts.over === "lists" ? "appends" : "writes"})`)
  },
  "undone-write": {
    ...lostWrite,
    meaning: "At the end all nodes return an old value of a register, though an acknowledged write replaced it.",
    sentence: (facts: Read, { T }) =>
      `In the end key ${label(facts.key)} is ${content(facts)}, ` +
      (facts.read === null
        ? `though ${T(1)} ${wrote(facts)} and was acknowledged`
        : `which ${T(1)} wrote, though ${T(2)} ${wrote(facts)} at the same node after that`)
  },
  "duplicate-write": {
    headline: "The checker cannot decide.",
    isUntested: true,
    meaning: "Two transactions wrote the same value to a key. The verdict is unknown.",
    sentence: (facts: Version, { T }) =>
      `${T(1)} and ${T(2)} both claim to have ${facts.over === "lists" ? wrote(facts) : `written ${state(facts)}`}, ` +
      "so that nobody can tell whose write was read"
  },
  "undecided-writes": {
    name: "undecided",
    headline: "The checker cannot decide.",
    isUntested: true,
    meaning: "The writes have too many possible orders to try them all.",
    sentence: ({ model }: { model: string }) =>
      `There are too many possible orders of the writes to find out whether one of them satisfies ${model}. ` +
      "A shorter test, or fewer writes to each key, would help"
  },
  "empty-transaction-graph": {
    headline: "Nothing was tested.",
    isUntested: true,
    meaning: "No transaction read or replaced a write of another. The verdict is unknown.",
    sentence: () => "No transaction that succeeded depends on any other, so nothing was tested",
    inGeneral: "transactions meet more often if more of them succeed, in a longer test, or with fewer keys."
  }
} satisfies Descriptions
