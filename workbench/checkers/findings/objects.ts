/** Anomalies of linearizable objects: the registers of a key-value store, and custom objects. */
import { canonical } from "../../data/JsonValue.ts"
import { type Citations, type Descriptions } from "./Description.ts"
import { list } from "../../data/list.ts"

/**
 * An operation on a register that fits nowhere.
 *
 * - `value`: its argument or result; for a compare-and-set, the old and the new value.
 * - `held`: the values that the key may have had before the operation, each in a list that is empty for no value.
 * - `before`: the number of earlier operations. If `isShort`, only the operations in the proof count.
 */
type Misfit = {
  key: unknown
  f: string
  value: unknown
  isRefused: boolean
  entry: number
  held: ReadonlyArray<ReadonlyArray<unknown>>
  before: number
  isShort: boolean
  /** Whether the operation found 0, which no operation had written, while the key may still have been empty. */
  isUnwrittenZero?: true
  /** The writes of `Writers`, and a failed write of the value that the operation found. */
  source?: Cited | undefined
  latest?: Cited | undefined
  failed?: Cited | undefined
  /** The last write of a read's value to another key, if no operation had written that value to this key. */
  elsewhere?: (Cited & { key: unknown }) | undefined
  order?: "time" | "found" | undefined
  /** The reads of `Writers`, each of which ended before the next one and the misfit began. */
  seen?: ReadonlyArray<Cited>
}

/** An operation of the proof, with the index of its last entry in the history. */
type Cited = { f: string; value: unknown; entry: number; isAcknowledged: boolean; node?: string }

const bare = (write: Cited) => operation({ ...write, isRefused: false }).replace(/^a /, "")

const written = ({ f, value }: Cited) => canonical(f === "cas" ? (value as ReadonlyArray<unknown>)[1] : value)

/** The sentences that say where the value came from, and what replaced it. Each begins with a full stop. */
const writes = ({ elsewhere, failed, latest, order, seen, source }: Misfit, { at }: Citations): string => {
  const named = (write: Cited) =>
    `a ${bare(write)}${write.node === undefined ? "" : ` at ${write.node}`}${at(write.entry)}`
  const reason = () =>
    order === "time" ? "it ended before that one began" : `it found ${canonical(Object(source!.value)[0])}`
  return [
    source &&
      `The value ${written(source)} ${source.isAcknowledged ? "was" : "may have been"} written by ${named(source)}`,
    elsewhere &&
      `No operation had written ${written(elsewhere)} to this key, but key ${canonical(elsewhere.key)} ` +
        `${elsewhere.isAcknowledged ? "got" : "may have got"} that value from ${named(elsewhere)}`,
    latest && `The last acknowledged write${source ? " of another value" : ""} is ${named(latest)}`,
    order && `The ${bare(source!)} must have come before the ${bare(latest!)}, because ${reason()}`,
    seen && `Before the operation that fits nowhere, there was ${seen.map(named).join(", and then ")}`,
    failed &&
      `The ${named(failed).replace(/^a /, "")} is recorded as failed, so it must never take effect. ` +
        "If it only timed out, it has to be recorded as :info"
  ]
    .map((sentence) => (sentence ? `. ${sentence}` : ""))
    .join("")
}

const operation = ({ f, isRefused, value }: Pick<Misfit, "f" | "isRefused" | "value">): string => {
  const [from, to] = Array.isArray(value) ? value : []
  return f === "cas"
    ? `a cas from ${canonical(from)} to ${canonical(to)}${isRefused ? ", which was refused," : ""}`
    : f === "read" && (isRefused || value === null)
      ? "a read that found nothing"
      : `a ${f} of ${canonical(value)}`
}

const misfit = (facts: Misfit, cite: Citations): string => {
  const { before, entry, isShort, key } = facts
  const held = facts.held.map((values) => (values.length === 0 ? "nothing" : canonical(values[0])))
  return (
    `On key ${canonical(key)}, ${operation(facts)} fits nowhere${cite.at(entry)}: ` +
    (before === 0
      ? `the key held ${held[0] === "nothing" ? "nothing yet" : held[0]}`
      : `${before === 1 ? "after the operation" : `in whatever order the ${before} operations`} ` +
        `${isShort ? "shown " : ""}before it ${before === 1 ? "" : "took place, "}the key held ${list(held, "or")}`) +
    writes(facts, cite)
  )
}

/** `object` is empty if the workload has only one object. */
type ObjectMisfit = { object: string; f: string; input: unknown; output: unknown; states: ReadonlyArray<unknown> }

const of = ({ object }: { object: string }): string => (object === "" ? "" : ` of ${object}`)

const nonlinearizable = {
  name: "nonlinearizable",
  headline: "One answer fits nowhere.",
  meaning: "No order of the operations agrees with real time and explains every result.",
  inGeneral:
    "each answer has to reflect every write that was acknowledged before its request, whichever node received that write."
}

const undecided = {
  name: "undecided",
  headline: "The checker cannot decide.",
  meaning: "There are too many possible orders to search through. The verdict is unknown."
}

export const objects = {
  nonlinearizable: {
    ...nonlinearizable,
    sentence: misfit,
    inGeneral:
      "an answer depends only on the writes to its own key. It has to reflect every one that was acknowledged before its request, whichever node received that write.",
    showsLastLogs: true
  },
  "wrong-refusal": {
    headline: "A refusal fits nowhere.",
    meaning: "A compare-and-set was refused, or a key was not found, at a time when that was impossible.",
    sentence: misfit,
    showsLastLogs: true
  },
  "undecided-register": {
    ...undecided,
    sentence: ({ key }: { key: unknown }) =>
      `Key ${canonical(key)} has too many operations at the same time to find out whether it is linearizable: ` +
      "there are more ways to order them than fit into memory. Fewer clients or a shorter test would help"
  },
  "nonlinearizable-object": {
    ...nonlinearizable,
    sentence: (facts: ObjectMisfit & { entry: number }, { at }) =>
      `${facts.f}${of(facts)} with ${canonical(facts.input)}, answered with ${canonical(facts.output)}, fits ` +
      `nowhere${at(facts.entry)}: the state before it was ${facts.states.map(canonical).join(" or ")}`
  },
  "undecided-object": {
    ...undecided,
    sentence: (facts: { object: string }) =>
      `The operations${of(facts)} have too many possible orders to search through. Fewer clients would help`
  }
} satisfies Descriptions
