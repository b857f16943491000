/** Snapshots replace the beginning of the log, and bring a peer up to date that lacks the replaced entries (§ 5). */
import type { Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as Commands from "./Commands.ts"
import * as Persistent from "./Persistent.ts"
import * as Progress from "./Progress.ts"
import * as RaftLog from "./RaftLog.ts"
import type * as RaftMessage from "./RaftMessage.ts"
import * as Rounds from "./Rounds.ts"
import { budgetOf, emit, followLeader, type Leader, send, sendAfterSync, type Server } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

// Every server

/**
 * Requests a snapshot once enough entries or characters have been applied. A larger state waits longer, so the cost is
 * amortised. A peer that is catching up would lose the entries that it needs, and might never get past snapshots. So
 * for such a peer, the leader lets its log grow to twice the size limit, and does not count entries.
 */
export const takeIfDue = (server: Server): void => {
  const { applied, appliedCharacters, settings, snapshot, snapshotCharacters } = server
  const { limits, snapshotAfter } = settings
  const isLong = applied - snapshot.lastIncluded.index >= Math.max(snapshotAfter, 2 * snapshot.elements.length)
  const excess = appliedCharacters - 2 * snapshotCharacters
  if (excess < (isLong ? 0 : limits.journalCharacters)) {
    return
  }
  if (!isPeerCatchingUp(server) || appliedCharacters >= 2 * (limits.journalCharacters + 2 * snapshotCharacters)) {
    limits.reached(isLong ? "raftSnapshotEntries" : "journalCharacters")
    emit(server, { _tag: "TakeSnapshot" })
  }
}

/** Whether a peer that still answers has not been sent all applied entries. */
const isPeerCatchingUp = (server: Server): boolean => answeringPeers(server).some(({ next }) => next <= server.applied)

const answeringPeers = (server: Server): ReadonlyArray<Progress.Progress> =>
  server.role._tag === "Leader"
    ? [...server.role.progress.values()].filter(({ answeredAt }) => Rounds.isRecent(server, answeredAt))
    : []

export const onSnapshotTaken = (server: Server, elements: ReadonlyArray<Schema.Json>): void => {
  const { applied, log, sessions } = server
  adopt(server, { lastIncluded: RaftLog.positionAt(log, applied), sessions: Sessions.take(sessions), elements })
  RaftLog.compact(log, Math.min(lastToDrop(server), ...lastAcknowledged(server)))
  checkpoint(server)
}

const adopt = (server: Server, snapshot: Persistent.Snapshot): void => {
  server.snapshot = snapshot
  server.snapshotCharacters = MessageBudget.lengthOf(snapshot.elements)
  server.appliedCharacters = 0
}

/** The last entries stay in the log for peers that are only a little behind: up to half of each limit. */
const lastToDrop = ({ applied, log, settings }: Server): number => {
  const lowest = Math.max(log.base.index, applied - Math.floor(settings.snapshotAfter / 2))
  let room = settings.limits.journalCharacters / 2
  for (let index = applied; index > lowest; index--) {
    room -= RaftLog.charactersIn(RaftLog.at(log, index).command)
    if (room < 0) {
      return index
    }
  }
  return lowest
}

/**
 * How far the peers that keep up have acknowledged the log. Their later entries may have been lost on the way, so those
 * stay in the log. The window of a peer limits their size.
 */
const lastAcknowledged = (server: Server): ReadonlyArray<number> =>
  answeringPeers(server)
    .filter(({ next }) => next > server.applied)
    .map(({ match }) => Math.max(match, server.log.base.index))

/** Replaces everything on the disk by the current state. */
export const checkpoint = (server: Server): void =>
  emit(server, { _tag: "Checkpoint", changes: Persistent.toChanges(server, server.settings.nodeIds) })

// The leader

/**
 * Sends the next part, and returns whether it did. A part is sent again only if it was lost, which shows when the peer
 * answers a later round instead.
 */
export const sendPart = (server: Server, leader: Leader, peer: NodeId, progress: Progress.Progress): boolean => {
  const { settings, snapshot, term } = server
  const { answeredRound, flow } = progress
  if (flow._tag === "Snapshot" && flow.sentIn !== undefined && answeredRound <= flow.sentIn) {
    return false
  }
  const { of, received } = flow._tag === "Snapshot" && flow.received > 0 ? flow : { of: snapshot, received: 0 }
  const elements = MessageBudget.firstPart(of.elements.slice(received, received + settings.maxItems), budgetOf(server))
  const part = { first: received, size: of.elements.length, snapshot: { ...of, elements } }
  send(server, peer, { _tag: "InstallSnapshot", term, ...part, round: leader.round })
  progress.flow = { _tag: "Snapshot", of, received, sentIn: leader.round }
  progress.sentRound = leader.round
  return true
}

/** Continues with the next part of the snapshot, or with the entries after it. Ignores a repeated response. */
export const onSnapshotReceived = (
  server: Server,
  from: NodeId,
  response: RaftMessage.Of<"SnapshotReceived">
): void => {
  const { index, received } = response
  const progress = Rounds.onResponse(server, from, response)
  if (progress?.flow._tag !== "Snapshot" || progress.flow.of.lastIncluded.index !== index) {
    return
  }
  if (received === progress.flow.of.elements.length) {
    Progress.replicateAfter(progress, index)
  } else if (received !== progress.flow.received) {
    progress.flow = { _tag: "Snapshot", of: progress.flow.of, received }
  }
}

// The follower

/**
 * Collects the parts of a snapshot, and installs the snapshot once it is complete. Parts from two leaders never mix:
 * each leader starts with the first part, which discards the others.
 */
export const onInstallSnapshot = (server: Server, from: NodeId, message: RaftMessage.Of<"InstallSnapshot">): void => {
  const { first, round, size, snapshot, term } = message
  const { index } = snapshot.lastIncluded
  const respond = (received: number) =>
    sendAfterSync(server, from, { _tag: "SnapshotReceived", term, index, received, round })

  if (!followLeader(server, from, term)) {
    return send(server, from, { _tag: "SnapshotReceived", term: server.term, index, received: 0, round: 0 })
  }
  if (index <= server.commit) {
    return respond(size)
  }
  const known = first > 0 && server.incoming?.lastIncluded.index === index ? server.incoming.elements : []
  if (first !== known.length) {
    return respond(known.length)
  }
  const elements = known.concat(snapshot.elements)
  server.incoming = { ...snapshot, elements }
  if (elements.length === size) {
    install(server, server.incoming)
  }
  respond(elements.length)
}

const install = (server: Server, snapshot: Persistent.Snapshot): void => {
  const { lastIncluded } = snapshot
  if (RaftLog.has(server.log, lastIncluded)) {
    RaftLog.compact(server.log, lastIncluded.index)
  } else {
    server.log = RaftLog.make(lastIncluded)
  }
  server.incoming = undefined
  adopt(server, snapshot)
  server.commit = lastIncluded.index
  server.applied = lastIncluded.index
  server.sessions = Sessions.restore(snapshot.sessions)
  checkpoint(server)
  emit(server, { _tag: "Restore", elements: snapshot.elements })
  Commands.onSnapshotInstalled(server)
}
