/**
 * Looks for a lost commit in the values of a store. One commit names several logs, whose offsets are alike, so
 * comparing words as in `Relevance` is not enough. A number counts only if it is stored under the name of the log, and
 * a client has committed it for that log.
 */
import { Predicate } from "effect"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { isClient } from "../record/isClient.ts"
import { bodyOf, type Traced } from "../record/Trace.ts"
import type { Run } from "./IndexedRun.ts"
import { numbersIn } from "./Relevance.ts"
import { fromJsonText, isPair, nameOfShard, wordsOf } from "./StoredValues.ts"

/** A commit of a log that a node did not list later. */
export interface LostCommit {
  readonly log: string
  /** The offsets that clients have committed for the log, from the lost offset on. */
  readonly offsets: ReadonlySet<number>
}

/** The commit that an anomaly reports as lost. Undefined for an anomaly of another kind. */
export const of = (run: Run, anomaly: Anomaly): LostCommit | undefined => {
  const { finding } = anomaly
  if (finding?.kind !== "lost-commit" && finding?.kind !== "nonmonotonic-commit") {
    return undefined
  }
  const lost = Number(finding.committed)
  const committed = requestsOf(run, anomaly).flatMap((each) => numbersIn(bodyOf(each).at("offsets", finding.key)))
  return { log: finding.key, offsets: new Set([lost, ...committed.filter((offset) => offset > lost)]) }
}

/** The clients' requests of the types that an anomaly is about. Of those, only a commit has offsets. */
export const requestsOf = ({ trace }: Run, anomaly: Anomaly): ReadonlyArray<Traced> => {
  const { calls = [] } = Finding.description(anomaly)
  return trace.messages.filter((each) => isClient(each.message.src) && calls.includes(bodyOf(each).type))
}

/** Whether one `value` of a key has the commit at a path at which an `other` value of that key lacks it. */
export const isOnlyIn = (commit: LostCommit, key: string, value: unknown, other: unknown): boolean => {
  const kept = new Set(pathsOf(commit, key, other, false))
  return pathsOf(commit, key, value, false).some((path) => !kept.has(path))
}

/** The paths at which a named value has the commit. `isInLog` says whether the value is a part of the log's data. */
const pathsOf = (commit: LostCommit, name: string, stored: unknown, isInLog: boolean): ReadonlyArray<string> => {
  const owner = ownerOf(commit.log, name)
  if (owner === "another log") {
    return []
  }
  const isOfLog = owner === "the log" || (owner === "unnamed" && isInLog)
  const value = fromJsonText(stored)
  if (!Predicate.isObjectOrArray(value)) {
    // A node may also store the next offset to read. So a commit that falls by one gets no cause.
    const isCommit = (number: number) => commit.offsets.has(number) || commit.offsets.has(number - 1)
    return isOfLog && numbersIn(value).some(isCommit) ? [name] : []
  }
  // As in `{ "log": "9", "offset": 15 }`.
  const isBesideName = Object.values(value).includes(commit.log)
  return partsOf(value)
    .flatMap(([field, part]) => pathsOf(commit, field, part, isOfLog || (isBesideName && !Predicate.isString(part))))
    .map((path) => `${name}/${path}`)
}

/** What the name of a key or a field refers to. Another number names another log, except in a name like `shard_3`. */
const ownerOf = (log: string, name: string): "the log" | "another log" | "a shard" | "unnamed" => {
  const [words, wordsOfLog] = [wordsOf(name), wordsOf(log)]
  if (words.some((word) => /^\d+$/.test(word) && !wordsOfLog.includes(word))) {
    return namesOfShards.some((pattern) => pattern.test(name)) ? "a shard" : "another log"
  }
  return wordsOfLog.length > 0 && wordsOfLog.every((word) => words.includes(word)) ? "the log" : "unnamed"
}

/**
 * A name like `commits_3`, and any other name of a shard. A key's name has quotes. If such a key belongs to log 3
 * instead, a field like `c1` in its value is mistaken for log 1.
 */
const namesOfShards: ReadonlyArray<RegExp> = [/^"?commits[^\da-z]?\d+"?$/i, nameOfShard]

/** The parts of a value that may hold a commit, with their names. A long list of scalars holds records. */
const partsOf = (value: object): ReadonlyArray<readonly [name: string, part: unknown]> => {
  if (!Array.isArray(value)) {
    return Object.entries(value)
  }
  if (value.length <= tupleFields.length && !value.some(Predicate.isObjectOrArray)) {
    return value.map((part, index) => [tupleFields[index]!, part])
  }
  // A pair is a field. Other elements share one path, because their order may change.
  return value.filter(Predicate.isObjectOrArray).map((part) => (isPair(part) ? [String(part[0]), part[1]] : ["", part]))
}

const tupleFields: ReadonlyArray<string> = ["first", "second", "third"]
