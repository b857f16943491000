/**
 * The state of a Raft server, and the transitions that all of its jobs share.
 *
 * The state is changed in place, as in etcd's raft. It cannot escape: only `Server.step` changes it, on the one fiber
 * of the shell, and actions hold only immutable parts of it.
 */
import type { Schema } from "effect"
import { estimateLength } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import type { NodeLimits } from "../shared/NodeLimits.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import type { Incarnation } from "../shared/Incarnation.ts"
import { invariant } from "../shared/invariant.ts"
import { unbounded, type Usage } from "../storage/LogCapacity.ts"
import type { Persistent, Snapshot } from "./Persistent.ts"
import type { Progress } from "./Progress.ts"
import type { Action, Timer } from "./RaftEvent.ts"
import * as RaftLog from "./RaftLog.ts"
import type { Of, Proposal, RaftMessage, ReadAnswer } from "./RaftMessage.ts"
import * as Sessions from "./Sessions.ts"

/** The state of a Raft server. Every change of its persistent fields is accompanied by an action that stores it. */
export interface Server extends Persistent {
  readonly settings: Settings
  readonly peers: ReadonlyArray<NodeId>
  /** The index of this node in `nodeIds`. */
  readonly self: number

  /** The time of the current step, in milliseconds since an arbitrary moment. */
  now: number
  /** How full the node's journal is, including the commands that the current step has appended. */
  journal: Usage
  /** Since when the journal has needed a snapshot in order to keep its room. */
  crowdedAt: number | undefined
  /** The actions that the current step has emitted so far. */
  actions: Array<Action>
  /** The timers that are running. */
  readonly timers: Set<Timer>

  /** The index of the last entry that is known to be committed, and of the last entry that has been applied. */
  commit: number
  applied: number
  sessions: Sessions.Sessions
  /** The number of characters in the snapshot, and in the entries that have been applied after the snapshot. */
  snapshotCharacters: number
  appliedCharacters: number
  /** The snapshot that is being received from the leader, with the elements that have arrived so far. */
  incoming: Snapshot | undefined
  /** The parts of the incoming snapshot that have arrived while an earlier part is still missing. */
  earlyParts: ReadonlyArray<Of<"InstallSnapshot">>
  /** The messages that wait for a gap in the log to be filled. See `EarlyEntries.ts`. */
  early: ReadonlyArray<Of<"AppendEntries"> & { readonly characters: number }>

  role: Role
  /** The leader of the current term, if it is known. */
  leader: NodeId | undefined
  /** When the last message from a leader arrived. If it announced a long message, the time when that one is due. */
  leaderSeenAt: number
  /** The nodes that would vote for this server in the next term. */
  readonly preVotes: Set<NodeId>

  /** The incarnation that identifies the commands and reads of this node's clients. */
  incarnation: Incarnation
  /** The commands of this node's clients that have not been applied, in the order of their numbers. */
  readonly pending: Map<number, PendingCommand>
  readonly outgoing: Outgoing
  readonly reads: OwnReads
  /** The leader to which all pending commands and reads have been sent. They are sent again when the leader changes. */
  forwardedTo: NodeId | undefined
}

export interface Settings {
  /** All nodes, sorted, so every node knows the others by the same indices. */
  readonly nodeIds: ReadonlyArray<NodeId>
  readonly self: NodeId
  /** The shortest election timeout in milliseconds, from `Timing.election`. */
  readonly electionMillis: number
  /** The maximum number of entries in a message, and of elements in a part of a snapshot. */
  readonly maxItems: number
  /** The maximum number of uncommitted commands in a leader's log. */
  readonly maxUncommitted: number
  /** The number of applied entries after which a new snapshot is worth writing. */
  readonly snapshotAfter: number
  /** Whether a leader answers reads under a lease, which relies on the speed of clocks. See `Reads.ts`. */
  readonly hasLeases: boolean
  /** The node's limits, for those that have no field of their own here. */
  readonly limits: NodeLimits
}

type Role = { readonly _tag: "Follower" } | { readonly _tag: "Candidate"; readonly votes: Set<NodeId> } | Leader

export interface Leader {
  readonly _tag: "Leader"
  /** The index of the first entry of the leader's term. Once it is committed, all earlier commits are known. */
  readonly first: number
  readonly progress: ReadonlyMap<NodeId, Progress>
  /** The commands in the log that have not been applied, by `Sessions.nameOf`. */
  readonly unapplied: Map<string, Proposal>
  /** The index of the last entry that is on this node's disk, and of the last entry whose sync was requested. */
  synced: number
  syncing: number
  /** The number of the current round of messages, and the start time of each round that is not confirmed yet. */
  round: number
  readonly roundsAt: Map<number, number>
  /** The last round that a majority has answered, and the time at which that round started. */
  confirmed: number
  confirmedAt: number
  /** The time at which a majority last confirmed a round or an entry. */
  answeredAt: number
  /** Until this time, the peers may be silent because a long item is on its way to or from them. */
  longArrivesBy: number
  /** Answers to reads that are held back until a majority has answered their round. */
  heldReads: ReadonlyArray<{ readonly from: NodeId; readonly answer: ReadAnswer; readonly round: number }>
}

export interface PendingCommand {
  request: Sessions.RequestId
  readonly command: Schema.Json
  readonly characters: number
  isSent: boolean
  /** How often the command was sent, and the value of `Outgoing.sent` after its last transmission. */
  sends: number
  sentUpTo: number
}

/** Flow control for the commands and reads that this node sends to the leader. */
interface Outgoing {
  /** The numbers of the commands that wait for a leader, or until fewer characters are in flight. */
  queued: Set<number>
  /** The total characters of all commands sent so far, and how many of those are known to have arrived or be lost. */
  sent: number
  arrived: number
  /** Whether the leader has answered a command or a read since the last retry. */
  isAnswered: boolean
}

/** The state of the reads that this node's clients wait for. */
interface OwnReads {
  /** Reads are numbered. These are the number of the latest read, and of the latest read that may be answered. */
  last: number
  released: number
  /** Whether the current step has a read about which it has not asked the leader yet. */
  hasNew: boolean
  /** The leader's answers to reads, each of which waits until the entry that it names has been applied. */
  answers: ReadonlyArray<ReadAnswer>
}

/** A follower that starts with this persistent state. */
export const make = (settings: Settings, persistent: Persistent, incarnation: Incarnation): Server => ({
  ...persistent,
  settings,
  peers: settings.nodeIds.filter((id) => id !== settings.self),
  self: settings.nodeIds.indexOf(settings.self),
  now: Number.NEGATIVE_INFINITY,
  journal: unbounded,
  crowdedAt: undefined,
  actions: [],
  timers: new Set(),
  commit: persistent.snapshot.lastIncluded.index,
  applied: persistent.snapshot.lastIncluded.index,
  sessions: Sessions.restore(persistent.snapshot.sessions),
  snapshotCharacters: estimateLength(persistent.snapshot.elements),
  appliedCharacters: 0,
  incoming: undefined,
  earlyParts: [],
  early: [],
  role: { _tag: "Follower" },
  leader: undefined,
  leaderSeenAt: Number.NEGATIVE_INFINITY,
  preVotes: new Set(),
  incarnation,
  pending: new Map(),
  outgoing: { queued: new Set(), sent: 0, arrived: 0, isAnswered: false },
  reads: { last: 0, released: 0, hasNew: false, answers: [] },
  forwardedTo: undefined
})

/**
 * The size limit of one message: an eighth of `raftWindowCharacters`. Heartbeats wait behind a message, and a follower
 * starts an election if that takes too long. So messages are much shorter than those of other protocols.
 */
export const budgetOf = ({ settings: { limits, maxItems } }: Server): MessageBudget.MessageBudget =>
  MessageBudget.shortened(MessageBudget.of(limits, "raftItems", maxItems), limits.raftWindowCharacters / 8)

/**
 * The budget of a message with new commands. A peer hears nothing while a message crosses its link, so on a slow link a
 * burst in one message would cause an election.
 */
export const budgetOfBurst = (server: Server): MessageBudget.MessageBudget =>
  MessageBudget.shortened(budgetOf(server), 4_096)

// Actions

export const emit = ({ actions }: Server, action: Action): void => {
  actions.push(action)
}

export const send = (server: Server, to: NodeId, message: RaftMessage): void =>
  emit(server, { _tag: "Send", to, message, afterSync: false })

/** Sends a message that relies on the server's term, vote or log, once those have been synced to the disk. */
export const sendAfterSync = (server: Server, to: NodeId, message: RaftMessage): void =>
  emit(server, { _tag: "Send", to, message, afterSync: true })

/** Like {@link sendAfterSync}, but the message is dropped if it would wait behind a sync that is under way. */
export const sendIfSynced = (server: Server, to: NodeId, message: RaftMessage): void =>
  emit(server, { _tag: "Send", to, message, afterSync: true, unlessSyncing: true })

/** Starts a timer, or restarts it if it is running. */
export const startTimer = (server: Server, timer: Timer, { isEager = false } = {}): void => {
  server.timers.add(timer)
  emit(server, { _tag: "StartTimer", timer, isEager })
}

export const stopTimer = (server: Server, timer: Timer): void => {
  if (server.timers.delete(timer)) {
    emit(server, { _tag: "StopTimer", timer })
  }
}

// Changes of the term, the vote and the log

/** Stores a new term, or the server's vote in the current term. */
export const storeBallot = (server: Server, term: number, vote: NodeId | null): void => {
  invariant(term >= server.term, "the term never decreases")
  invariant(term > server.term || server.vote === null, "a server votes once in a term")
  server.term = term
  server.vote = vote
  emit(server, { _tag: "Store", change: { term, vote } })
}

/** Replaces the log's entries from the index `first` on, in memory and on the disk. */
export const storeEntries = (server: Server, first: number, entries: ReadonlyArray<RaftLog.Entry>): void => {
  invariant(first > server.commit, "a committed entry is never replaced, unless a node has lost its log in a crash")
  RaftLog.replaceFrom(server.log, first, entries)
  emit(server, { _tag: "Store", change: { first, entries } })
}

/** Becomes a follower, in the current term or a later one. */
export const becomeFollower = (server: Server, term: number, leader?: NodeId): void => {
  if (term > server.term) {
    storeBallot(server, term, null)
  }
  if (server.role._tag === "Leader") {
    stopTimer(server, "heartbeat")
    startTimer(server, "election")
  }
  server.role = { _tag: "Follower" }
  server.leader = leader
  server.preVotes.clear()
}

/** Becomes a follower if a message shows that the current term is over. */
export const observeTerm = (server: Server, term: number): void => {
  if (term > server.term) {
    becomeFollower(server, term)
  }
}

/** Follows the leader from which a message has arrived. Returns false if that leader's term is over. */
export const followLeader = (server: Server, leader: NodeId, term: number): boolean => {
  if (term < server.term) {
    return false
  }
  if (term > server.term || server.leader !== leader) {
    becomeFollower(server, term, leader)
  }
  server.leaderSeenAt = server.now
  startTimer(server, "election")
  return true
}
