/** The log of a Raft server, in memory. It is part of the server's state, and is changed in place like the rest. */
import { Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { estimateLength } from "../../protocol/JsonText.ts"
import { invariant } from "../shared/invariant.ts"
import { RequestId } from "./Sessions.ts"

/** The entries of a log, whose indexes start at 1. A snapshot has replaced the entries up to `base`. */
export interface RaftLog {
  base: Position
  readonly entries: Array<Entry>
}

/** A command, and the term of the leader that appended it. The first entry of a term has no command and no request. */
export const Entry = Schema.Struct({ term: Schema.Natural, command: Json, request: Schema.optionalKey(RequestId) })
export interface Entry extends Schema.Schema.Type<typeof Entry> {}

/** The index and term of an entry. If two logs have an entry at the same position, they are equal up to that entry. */
export const Position = Schema.Struct({ index: Schema.Natural, term: Schema.Natural })
export interface Position extends Schema.Schema.Type<typeof Position> {}

/** The position before the first entry. Every log has it. */
export const origin: Position = { index: 0, term: 0 }

export const make = (base: Position = origin): RaftLog => ({ base, entries: [] })

export const lastIndex = ({ base, entries }: RaftLog): number => base.index + entries.length

/** The position of the last entry. */
export const last = (log: RaftLog): Position => positionAt(log, lastIndex(log))

/** The entry at an index, which must be in the log. */
export const at = (log: RaftLog, index: number): Entry => {
  const entry = log.entries[offsetOf(log, index)]
  invariant(entry !== undefined, "the log has the entry that is read")
  return entry
}

/** The index and term at an index, which must be that of the log's base or of an entry in the log. */
export const positionAt = (log: RaftLog, index: number): Position =>
  index === log.base.index ? log.base : { index, term: at(log, index).term }

/** The term of the entry at an index. Undefined before the log's base and after its last entry. */
export const termAt = (log: RaftLog, index: number): number | undefined =>
  index === log.base.index ? log.base.term : log.entries[offsetOf(log, index)]?.term

/** Whether the log has this entry, and so all earlier entries. Entries before the base are committed, so they match. */
export const has = (log: RaftLog, { index, term }: Position): boolean =>
  index < log.base.index || termAt(log, index) === term

/** Returns at most `limit` entries from an index on. The index must be after the log's base. */
export const from = (log: RaftLog, index: number, limit: number = Number.POSITIVE_INFINITY): ReadonlyArray<Entry> => {
  invariant(index > log.base.index, "no snapshot has replaced the entries that are read")
  return log.entries.slice(offsetOf(log, index), offsetOf(log, index) + limit)
}

/** Replaces all entries from the index `first` on. */
export const replaceFrom = (log: RaftLog, first: number, entries: ReadonlyArray<Entry>): void => {
  invariant(first > log.base.index && first <= lastIndex(log) + 1, "the log has no gap")
  log.entries.length = offsetOf(log, first)
  for (const entry of entries) {
    log.entries.push(entry)
  }
}

/** Removes the entries up to an index that a snapshot includes. */
export const compact = (log: RaftLog, index: number): void => {
  const base = positionAt(log, index)
  log.entries.splice(0, index - log.base.index)
  log.base = base
}

/** Whether a log that ends at `one` is at least as up-to-date as a log that ends at `other` (§ 3.6.1 of the thesis). */
export const isUpToDate = (one: Position, other: Position): boolean =>
  one.term > other.term || (one.term === other.term && one.index >= other.index)

/** Estimates the size of the entry for a command: its JSON text, with about 100 characters for term and request. */
export const charactersIn = (command: Schema.Json): number => estimateLength(command) + 100

/** Estimates the number of characters in these log entries. */
export const charactersOf = (entries: ReadonlyArray<Pick<Entry, "command">>): number =>
  entries.reduce((sum, { command }) => sum + charactersIn(command), 0)

const offsetOf = ({ base }: RaftLog, index: number): number => index - base.index - 1
