/** The state of a Raft server that survives a crash, and the records in which the disk stores it. */
import { Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import * as RaftLog from "./RaftLog.ts"
import { Session } from "./Sessions.ts"

export interface Persistent {
  term: number
  /** The candidate that the server has voted for in this term. */
  vote: NodeId | null
  snapshot: Snapshot
  log: RaftLog.RaftLog
}

/** The replicated state after the entries up to `lastIncluded`. On disks and in messages, that field is `place`. */
export const Snapshot = Schema.Struct({
  lastIncluded: RaftLog.Position,
  /** The clients' requests that the snapshot includes, so that no request is applied a second time. */
  sessions: Schema.Array(Session),
  /** The application's state, split into parts of the application's choice. */
  elements: Schema.Array(Json)
}).pipe(Schema.encodeKeys({ lastIncluded: "place" }))
export interface Snapshot extends Schema.Schema.Type<typeof Snapshot> {}

/** The current term, and the server's vote in it. */
const Ballot = Schema.Struct({ term: Schema.Natural, vote: Schema.NullOr(NodeId) })

/** A record of log entries from the index `first` on. They replace all stored entries from that index on. */
const Entries = Schema.Struct({ first: Schema.Natural, entries: Schema.Array(RaftLog.Entry) })

/** The record that starts a log: the cluster's nodes, a snapshot, and the position `base` that the entries follow. */
const Beginning = Schema.Struct({ nodeIds: Schema.Array(NodeId), snapshot: Snapshot, base: RaftLog.Position })

/** A change of the persistent state: a record on the disk. */
export const Change = Schema.Union([Ballot, Entries, Beginning])
export type Change = typeof Change.Type

/** The state of a server that has never run. */
export const initial = (): Persistent => ({
  term: 0,
  vote: null,
  snapshot: { lastIncluded: RaftLog.origin, sessions: [], elements: [] },
  log: RaftLog.make()
})

/** Converts the whole state into a checkpoint: the changes that rebuild it from the initial state. */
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
  const state = initial()
  for (const change of changes) {
    if ("vote" in change) {
      state.term = change.term
      state.vote = change.vote
    } else if ("snapshot" in change) {
      state.snapshot = change.snapshot
      state.log = RaftLog.make(change.base)
    } else {
      RaftLog.replaceFrom(state.log, change.first, change.entries)
    }
  }
  return state
}

/** Whether a stored change fits this cluster's nodes. If not, the disk belongs to another cluster. */
export const isOfCluster = (change: Change, nodeIds: ReadonlyArray<NodeId>): boolean =>
  "nodeIds" in change
    ? change.nodeIds.join() === nodeIds.join()
    : !("vote" in change) || change.vote === null || nodeIds.includes(change.vote)

/** Whether a change has a client's command, or a snapshot that includes one. A leader's first entry has no request. */
export const hasCommand = (change: Change): boolean =>
  "entries" in change
    ? change.entries.some(({ request }) => request !== undefined)
    : "snapshot" in change && change.snapshot.sessions.length > 0
