/** A leader's record of each peer's replication progress, after the tracker of etcd's raft. */
import type { Snapshot } from "./Persistent.ts"
import * as RaftLog from "./RaftLog.ts"

export interface Progress {
  /** The next entry to send, and the last entry up to which the peer's log is known to equal the leader's. */
  next: number
  match: number
  flow: Flow
  /** The messages with entries that the peer has not answered, in order, and their total size. */
  inFlight: Array<{ readonly last: number; readonly characters: number }>
  inFlightCharacters: number
  /** The last round that was sent to the peer, and the last round that the peer has answered. */
  sentRound: number
  answeredRound: number
  /** When the peer's last response arrived. Before the first, when the leader was elected. */
  answeredAt: number
  /** The commit index that was last sent to the peer, and the last committed entry that is a command of the peer. */
  sentCommit: number
  awaitedCommit: number
}

/** How a leader sends its log to a peer. */
type Flow =
  /** Searches for the point where the logs diverge. Entries up to `last` are sent once, then heartbeats ask again. */
  | { readonly _tag: "Probe"; readonly isSent: boolean; readonly last?: number }
  /** Sends entries without waiting for responses. */
  | { readonly _tag: "Replicate" }
  /** Sends the parts of a snapshot. The peer has `received` elements, as the leader learned in round `receivedIn`. */
  | {
      readonly _tag: "Snapshot"
      readonly of: Snapshot
      readonly received: number
      readonly receivedIn: number
      readonly unanswered: ReadonlyArray<Part>
    }

/** A part of a snapshot that ends before the element `end`, and was last sent in round `sentIn`. */
export interface Part {
  readonly end: number
  readonly characters: number
  readonly sentIn: number
}

/** A peer whose log is unknown. The search starts at the entry `next`. */
export const make = (next: number, now: number): Progress => ({
  next,
  match: 0,
  flow: { _tag: "Probe", isSent: false },
  inFlight: [],
  inFlightCharacters: 0,
  sentRound: 0,
  answeredRound: 0,
  answeredAt: now,
  sentCommit: 0,
  awaitedCommit: 0
})

/** Continues the search at an entry. */
export const probeFrom = (progress: Progress, next: number): void => {
  progress.next = next
  progress.flow = { _tag: "Probe", isSent: false }
  progress.inFlight = []
  progress.inFlightCharacters = 0
}

/** Records that the next entries were sent. */
export const onSent = (progress: Progress, entries: ReadonlyArray<RaftLog.Entry>): void => {
  if (entries.length > 0) {
    const characters = RaftLog.charactersOf(entries)
    progress.next += entries.length
    progress.inFlight.push({ last: progress.next - 1, characters })
    progress.inFlightCharacters += characters
  }
}

/** Records that the peer's log equals the leader's up to `index`, and continues after that entry. */
export const replicateAfter = (progress: Progress, index: number): void => {
  progress.match = Math.max(progress.match, index)
  progress.next = Math.max(progress.next, index + 1)
  progress.flow = { _tag: "Replicate" }
  while (progress.inFlight[0] !== undefined && progress.inFlight[0].last <= index) {
    progress.inFlightCharacters -= progress.inFlight.shift()!.characters
  }
}

/** The highest value that a majority has reached, given the leader's own value and a field of its peers' progress. */
export const reachedByMajority = (
  own: number,
  peers: ReadonlyMap<unknown, Progress>,
  field: "match" | "answeredRound"
): number => {
  const descending = [own, ...Array.from(peers.values(), (progress) => progress[field])].toSorted((a, b) => b - a)
  return descending[Math.floor(descending.length / 2)] ?? own
}
