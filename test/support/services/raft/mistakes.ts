/** Common mistakes in Raft implementations for Maelstrom, each planted into the state machine. */
import type { Snapshot } from "../../../../src/services/raft/Persistent.ts"
import { reachedByMajority } from "../../../../src/services/raft/Progress.ts"
import type { Action, Event } from "../../../../src/services/raft/RaftEvent.ts"
import * as RaftLog from "../../../../src/services/raft/RaftLog.ts"
import type { Of } from "../../../../src/services/raft/RaftMessage.ts"
import { step } from "../../../../src/services/raft/Server.ts"
import type { Server } from "../../../../src/services/raft/ServerState.ts"

export const mistakes: { readonly [name: string]: typeof step } = {
  "a vote that is not persisted": (server, event, now) =>
    step(server, event, now).filter((action) => !(action._tag === "Store" && "vote" in action.change)),

  // Terms are stored, unlike above.
  "a vote that is forgotten": (server, event, now) =>
    step(server, event, now).filter(
      (action) => !(action._tag === "Store" && "vote" in action.change && action.change.vote !== null)
    ),

  "a second vote in a term": (server, event, now) => {
    const actions = step(server, event, now)
    const request = event._tag === "Received" && event.message._tag === "RequestVote" ? event.message : undefined
    const isEligible = request?.term === server.term && RaftLog.isUpToDate(request.last, RaftLog.last(server.log))
    return isEligible ? actions.map(withVoteGranted) : actions
  },

  "a commit from an older term": (server, event, now) => {
    if (server.role._tag === "Leader") {
      server.commit = Math.max(server.commit, reachedByMajority(server.role.synced, server.role.progress, "match"))
    }
    return step(server, event, now).map(withoutEmptyEntry)
  },

  "a read from a stale leader": (server, event, now) => {
    if (server.role._tag === "Leader") {
      Object.assign(server.settings, { hasLeases: true })
      server.role.confirmedAt = Number.POSITIVE_INFINITY
    }
    return step(server, event, now)
  },

  "a lease from the answer on": (server, event, now) => {
    const confirmed = server.role._tag === "Leader" ? server.role.confirmed : 0
    const actions = step(server, event, now)
    if (server.role._tag === "Leader" && server.role.confirmed > confirmed) {
      server.role.confirmedAt = now
    }
    return actions
  },

  "a vote for the longer log": (server, event, now) =>
    event._tag === "Received" && event.message._tag === "RequestVote"
      ? step(server, { ...event, message: ofLastTerm(server, event.message) }, now)
      : step(server, event, now),

  "a snapshot without sessions": (server, event, now) => {
    const actions = step(server, event, now)
    server.snapshot = withoutSessions(server).snapshot
    return actions.map(withoutStoredSessions)
  },

  "a log that is not truncated on conflict": (server, event, now) => step(server, keepConflicts(server, event), now),

  "an answer before commit": (server, event, now) => {
    if (server.role._tag === "Leader") {
      server.commit = RaftLog.last(server.log).index
    }
    return step(server, event, now)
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
const ofLastTerm = ({ log }: Server, request: Of<"RequestVote">): Of<"RequestVote"> => ({
  ...request,
  last: { ...request.last, term: RaftLog.last(log).term }
})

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
