/** Common mistakes in Raft implementations for Maelstrom, each planted into the state machine. */
import type { Snapshot } from "../../../../src/services/raft/Persistent.ts"
import { reachedByMajority } from "../../../../src/services/raft/Progress.ts"
import type { Action, Event } from "../../../../src/services/raft/RaftEvent.ts"
import * as RaftLog from "../../../../src/services/raft/RaftLog.ts"
import { step } from "../../../../src/services/raft/Server.ts"
import type { Server } from "../../../../src/services/raft/ServerState.ts"

export const mistakes: { readonly [name: string]: typeof step } = {
  "a vote that is not persisted": (server, events, now) =>
    step(server, events, now).filter((action) => !(action._tag === "Store" && "vote" in action.change)),

  // Terms are stored, unlike above.
  "a vote that is forgotten": (server, events, now) =>
    step(server, events, now).filter(
      (action) => !(action._tag === "Store" && "vote" in action.change && action.change.vote !== null)
    ),

  "a second vote in a term": (server, events, now) => {
    const actions = step(server, events, now)
    const isEligible = events
      .flatMap((event) => (event._tag === "Received" && event.message._tag === "RequestVote" ? [event.message] : []))
      .some(({ last, term }) => term === server.term && RaftLog.isUpToDate(last, RaftLog.last(server.log)))
    return isEligible ? actions.map(withVoteGranted) : actions
  },

  "a commit from an older term": (server, events, now) => {
    if (server.role._tag === "Leader") {
      server.commit = Math.max(server.commit, reachedByMajority(server.role.synced, server.role.progress, "match"))
    }
    return step(server, events, now).map(withoutEmptyEntry)
  },

  "a read from a stale leader": (server, events, now) => {
    if (server.role._tag === "Leader") {
      Object.assign(server.settings, { hasLeases: true })
      server.role.confirmedAt = Number.POSITIVE_INFINITY
    }
    return step(server, events, now)
  },

  "a lease from the answer on": (server, events, now) => {
    const confirmed = server.role._tag === "Leader" ? server.role.confirmed : 0
    const actions = step(server, events, now)
    if (server.role._tag === "Leader" && server.role.confirmed > confirmed) {
      server.role.confirmedAt = now
    }
    return actions
  },

  "a vote for the longer log": (server, events, now) =>
    step(
      server,
      events.map((event) => ofLastTerm(server, event)),
      now
    ),

  "a snapshot without sessions": (server, events, now) => {
    const actions = step(server, events, now)
    server.snapshot = withoutSessions(server).snapshot
    return actions.map(withoutStoredSessions)
  },

  "a log that is not truncated on conflict": (server, events, now) =>
    step(
      server,
      events.map((event) => keepConflicts(server, event)),
      now
    ),

  "an answer before commit": (server, events, now) => {
    if (server.role._tag === "Leader") {
      server.commit = RaftLog.last(server.log).index
    }
    return step(server, events, now)
  }
}

const withVoteGranted = (action: Action): Action =>
  action._tag === "Send" && action.message._tag === "Vote" && !action.message.isPreVote
    ? { ...action, message: { ...action.message, isGranted: true } }
    : action

const withoutStoredSessions = (action: Action): Action =>
  action._tag === "Checkpoint"
    ? { ...action, changes: action.changes.map((change) => ("snapshot" in change ? withoutSessions(change) : change)) }
    : action

const withoutSessions = <A extends { readonly snapshot: Snapshot }>(holder: A): A => ({
  ...holder,
  snapshot: { ...holder.snapshot, sessions: [] }
})

/** A request for a vote whose candidate has a log that ends with a term like this server's. */
const ofLastTerm = ({ log }: Server, event: Event): Event =>
  event._tag === "Received" && event.message._tag === "RequestVote"
    ? { ...event, message: { ...event.message, last: { ...event.message.last, term: RaftLog.last(log).term } } }
    : event

/**
 * Implementations with this mistake do not start a term with an empty entry either. It is therefore sent only together
 * with commands.
 */
const withoutEmptyEntry = (action: Action): Action => {
  if (action._tag !== "Send" || action.message._tag !== "AppendEntries") {
    return action
  }
  const { entries } = action.message
  return entries.at(-1)?.request === undefined
    ? { ...action, message: { ...action.message, entries: entries.slice(0, -1) } }
    : action
}

/** Replaces the entries of an event by those that the log already has at their indices. */
const keepConflicts = ({ log }: Server, event: Event): Event => {
  if (event._tag !== "Received" || event.message._tag !== "AppendEntries") {
    return event
  }
  const { entries, previous } = event.message
  const kept = entries.map((entry, offset) => log.entries[previous.index + offset - log.base.index] ?? entry)
  return { ...event, message: { ...event.message, entries: kept } }
}
