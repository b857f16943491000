/**
 * The state of a Raft server that survives a crash: its term, its vote, its log, and the snapshot that replaces the
 * beginning of the log.
 */
import { Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import { Incarnation } from "../Incarnation.ts"

/** The state that a server reads from its disk when it starts. */
export interface Persistent {
  readonly term: number
  /** The candidate that the server has voted for in this term. */
  readonly vote: NodeId | null
  readonly snapshot: Snapshot
  readonly log: Log
}

/** A non-negative integer: a term, an index, a count. */
export const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** Identifies a client's request, so that it is applied once even if the log has it several times. See `Sessions`. */
export const RequestId = Schema.Struct({
  /** The index of the node that the client asked, and that node's incarnation. */
  node: Count,
  incarnation: Incarnation,
  /** Requests are numbered in each incarnation. All requests before `floor` are answered or abandoned. */
  number: Count,
  floor: Count
})
export interface RequestId extends Schema.Schema.Type<typeof RequestId> {}

/** A command, and the term of the leader that appended it. The first entry of a term has no command and no request. */
export const Entry = Schema.Struct({
  term: Count,
  command: Json,
  request: Schema.optionalKey(RequestId)
})
export interface Entry extends Schema.Schema.Type<typeof Entry> {}

/** Index and term of an entry. If two logs have an entry of the same place, they are equal up to that entry. */
export const Place = Schema.Struct({ index: Count, term: Count })
export interface Place extends Schema.Schema.Type<typeof Place> {}

// The log in memory

/** Entries by index, from 1. Those up to `base` have been replaced by a snapshot. Changed in place. */
export interface Log {
  base: Place
  readonly entries: Array<Entry>
}

export const make = (base: Place = { index: 0, term: 0 }): Log => ({ base, entries: [] })

/** The place of the last entry. */
export const last = (log: Log): Place =>
  log.entries.length === 0 ? log.base : { index: log.base.index + log.entries.length, term: log.entries.at(-1)!.term }

/** The entry at an index after the base. */
export const at = (log: Log, index: number): Entry => log.entries[index - log.base.index - 1]!

/** The term of the entry at an index. Undefined if the log does not have it, or only as part of the snapshot. */
export const termAt = (log: Log, index: number): number | undefined =>
  index === log.base.index ? log.base.term : log.entries[index - log.base.index - 1]?.term

/** Whether the log has this entry, and so all earlier entries. Entries before the base are committed, so they match. */
export const has = (log: Log, { index, term }: Place): boolean => index < log.base.index || termAt(log, index) === term

/** At most `limit` entries from an index on. */
export const from = (log: Log, index: number, limit: number): ReadonlyArray<Entry> => {
  const first = index - log.base.index - 1
  return log.entries.slice(first, first + limit)
}

/**
 * Adds entries after the index `previous`, up to which the log equals the sender's. An existing entry with a
 * conflicting term is removed, together with all later entries. Returns the new entries, and the index of the first.
 */
export const merge = (
  log: Log,
  previous: number,
  entries: ReadonlyArray<Entry>
): { readonly first: number; readonly added: ReadonlyArray<Entry> } => {
  const known = entries.findIndex((entry, offset) => !has(log, { index: previous + 1 + offset, term: entry.term }))
  const added = known < 0 ? [] : entries.slice(known)
  const first = previous + 1 + known
  if (added.length > 0) {
    log.entries.splice(first - log.base.index - 1, Number.POSITIVE_INFINITY, ...added)
  }
  return { first, added }
}

/** Removes all entries up to an index that a snapshot includes. */
export const truncate = (log: Log, index: number): void => {
  const base = { index, term: termAt(log, index)! }
  log.entries.splice(0, index - log.base.index)
  log.base = base
}

/** Whether a log that ends at `one` is at least as up-to-date as a log that ends at `other` (§ 3.6.1 of the thesis). */
export const isUpToDate = (one: Place, other: Place): boolean =>
  one.term > other.term || (one.term === other.term && one.index >= other.index)

// Snapshots and sessions

/** The requests of one node that have been applied and may still be repeated. */
export const Session = Schema.Struct({
  node: Count,
  incarnation: Incarnation,
  /** All requests before this number have been answered or abandoned. */
  floor: Count,
  /** The requests from `floor` on that have been applied. */
  applied: Schema.Array(Count)
})
export interface Session extends Schema.Schema.Type<typeof Session> {}

/** The state after all entries up to a place. */
export const Snapshot = Schema.Struct({
  /** The last entry that it includes. */
  place: Place,
  /** The requests that it includes, so none is applied again. */
  sessions: Schema.Array(Session),
  /** The application's state, in parts of the application's choice. */
  elements: Schema.Array(Json)
})
export interface Snapshot extends Schema.Schema.Type<typeof Snapshot> {}

/**
 * The sessions of all nodes (§ 6.3 of the thesis), which make sure that a request is applied once. Changed in place.
 *
 * A node that does not learn the result of its request sends it again, perhaps to another leader, so the log may have
 * it several times. Sessions are part of the replicated state: all nodes skip the same entries.
 */
export type Sessions = Map<number, Pick<Session, "node" | "incarnation"> & { floor: number; applied: Set<number> }>

/** The sessions as a snapshot stores them. */
export const takeSessions = (sessions: Sessions): ReadonlyArray<Session> =>
  Array.from(sessions.values(), (session) => ({ ...session, applied: [...session.applied] }))

export const restoreSessions = (taken: ReadonlyArray<Session>): Sessions =>
  new Map(taken.map((session) => [session.node, { ...session, applied: new Set(session.applied) }]))

export const isApplied = (sessions: Sessions, { incarnation, node, number }: RequestId): boolean => {
  const session = sessions.get(node)
  return session?.incarnation === incarnation && (number < session.floor || session.applied.has(number))
}

/**
 * Decides whether to apply a committed request, and records it if so. It is skipped if it has been applied
 * (`repeated`), or if it comes from an earlier incarnation of its node (`outlived`): no client waits for its answer.
 */
export const admit = (sessions: Sessions, request: RequestId): "apply" | "repeated" | "outlived" => {
  const { floor, incarnation, node, number } = request
  const known = sessions.get(node)
  if (known !== undefined && incarnation < known.incarnation) {
    return "outlived"
  }
  if (isApplied(sessions, request)) {
    return "repeated"
  }
  const session =
    known?.incarnation === incarnation ? known : { node, incarnation, floor: 0, applied: new Set<number>() }
  sessions.set(node, session)
  session.applied.add(number)
  if (floor > session.floor) {
    session.floor = floor
    session.applied = new Set([...session.applied].filter((done) => done >= floor))
  }
  return "apply"
}

// The records on the disk

/** The current term, and the server's vote in it. */
const Ballot = Schema.Struct({ term: Count, vote: Schema.NullOr(NodeId) })

/** Entries from an index on. They replace all stored entries from that index on. */
const Entries = Schema.Struct({ first: Count, entries: Schema.Array(Entry) })

/** The beginning of a log, and the nodes of its cluster. Entries follow the base, which may be before the snapshot. */
const Beginning = Schema.Struct({ nodeIds: Schema.Array(NodeId), snapshot: Snapshot, base: Place })

/** A change of the persistent state: a record on the disk. */
export const Change = Schema.Union([Ballot, Entries, Beginning])
export type Change = typeof Change.Type

/** The state of a server that has never run. */
export const initial = (): Persistent => ({
  term: 0,
  vote: null,
  snapshot: { place: { index: 0, term: 0 }, sessions: [], elements: [] },
  log: make()
})

/** The whole state, as changes to the initial state. */
export const toChanges = (
  { log, snapshot, term, vote }: Persistent,
  nodeIds: ReadonlyArray<NodeId>
): ReadonlyArray<Change> => [
  { nodeIds, snapshot, base: log.base },
  { term, vote },
  { first: log.base.index + 1, entries: [...log.entries] }
]

/** Rebuilds the state from changes, in the order in which they were stored. */
export const recover = (changes: Iterable<Change>): Persistent => {
  let { log, snapshot, term, vote } = initial()
  for (const change of changes) {
    if ("vote" in change) {
      term = change.term
      vote = change.vote
    } else if ("snapshot" in change) {
      snapshot = change.snapshot
      log = make(change.base)
    } else {
      log.entries.splice(change.first - log.base.index - 1, Number.POSITIVE_INFINITY, ...change.entries)
    }
  }
  return { term, vote, snapshot, log }
}
