/**
 * Looks for a lost commit in the values of a store. One commit names several logs, whose offsets are alike, so
 * comparing words as in `Relevance` is not enough. A number counts only if it is stored under the name of the log.
 */
import { Option, Predicate, Schema } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import { numbersIn } from "./Relevance.ts"

/** An offset of a log that was committed, and that a node did not list later. */
export interface LostCommit {
  readonly log: string
  readonly offset: number
}

/** The commit that an anomaly reports as lost. Undefined for an anomaly of another kind. */
export const of = ({ finding }: Anomaly): LostCommit | undefined =>
  finding?.kind === "lost-commit" || finding?.kind === "nonmonotonic-commit"
    ? { log: finding.key, offset: Number(finding.committed) }
    : undefined

/** Whether one `value` of a key has the commit at a path at which an `other` value of that key lacks it. */
export const isOnlyIn = (commit: LostCommit, key: string, value: unknown, other: unknown): boolean => {
  const kept = new Set(pathsOf(commit, key, other))
  return pathsOf(commit, key, value).some((path) => !kept.has(path))
}

/**
 * The paths at which a named value has at least the committed offset of the log. A value belongs to the log if its key
 * or field names that log and no other number, or if the log's name is beside it, as in `["9", 15]`. Each part of such
 * a value `isInLog` too.
 */
const pathsOf = (commit: LostCommit, name: string, stored: unknown, isInLog = false): ReadonlyArray<string> => {
  const [words, wordsOfLog] = [wordsOf(name), wordsOf(commit.log)]
  if (!isInLog && words.some((word) => /^\d/.test(word) && !wordsOfLog.includes(word))) {
    return []
  }
  const isOfLog = isInLog || (wordsOfLog.length > 0 && wordsOfLog.every((word) => words.includes(word)))
  const value = Option.getOrElse(parseJsonText(stored), () => stored)
  if (!Predicate.isObjectOrArray(value)) {
    return isOfLog && numbersIn(value).some((number) => number >= commit.offset) ? [name] : []
  }
  const isBesideName = Object.values(value).includes(commit.log)
  return Object.entries(value)
    .flatMap(([field, part]) =>
      // The elements of a list share one path, because their order may change.
      pathsOf(commit, Array.isArray(value) ? "" : field, part, isOfLog || (isBesideName && !Predicate.isString(part)))
    )
    .map((path) => `${name}/${path}`)
}

/** Splits a name into words and numbers. A node such as `n1` and a version such as `v2` are words. */
const wordsOf = (name: string): ReadonlyArray<string> => name.match(/[nv]\d+|\d+|\p{L}+/gu) ?? []

const parseJsonText: (text: unknown) => Option.Option<unknown> = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Unknown)
)
