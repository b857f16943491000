/** Snapshots replace the beginning of the log, and bring a peer up to date that lacks the replaced entries (§ 5). */
import type { Schema } from "effect"
import { estimateLength } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as LogCapacity from "../storage/LogCapacity.ts"
import * as Commands from "./Commands.ts"
import * as Persistent from "./Persistent.ts"
import { isSmallState } from "../shared/NodeLimits.ts"
import * as Progress from "./Progress.ts"
import * as RaftLog from "./RaftLog.ts"
import type * as RaftMessage from "./RaftMessage.ts"
import * as Rounds from "./Rounds.ts"
import { budgetOf, emit, followLeader, type Leader, send, sendAfterSync, type Server } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

// Taking snapshots, as every server does

/**
 * Requests a snapshot once enough entries or characters have been applied. A larger state waits longer, so the cost is
 * amortised. A peer that is catching up would lose the entries that it needs, and might never get past snapshots. So
 * for such a peer, the leader lets its log grow to twice the size limit, and does not count entries.
 */
export const takeIfDue = (server: Server): void => {
  const { applied, appliedCharacters, settings, snapshot, snapshotCharacters } = server
  if (mustMakeRoom(server)) {
    return emit(server, { _tag: "TakeSnapshot" })
  }
  const { limits, snapshotAfter } = settings
  const growth = isSmallState(limits, snapshot.elements.length) ? 0 : 2
  const isLong = applied - snapshot.lastIncluded.index >= Math.max(snapshotAfter, growth * snapshot.elements.length)
  const excess = appliedCharacters - growth * snapshotCharacters
  if (excess < (isLong ? 0 : limits.journalCharacters)) {
    return
  }
  if (!isPeerCatchingUp(server) || appliedCharacters >= 2 * (limits.journalCharacters + 2 * snapshotCharacters)) {
    limits.reached(isLong ? "raftSnapshotEntries" : "journalCharacters")
    emit(server, { _tag: "TakeSnapshot" })
  }
}

/**
 * Whether the journal is running out of room. A peer that is catching up delays that snapshot by an election timeout.
 */
const mustMakeRoom = (server: Server): boolean => {
  const { applied, journal, now, settings, snapshot } = server
  if (applied === snapshot.lastIncluded.index || !LogCapacity.isCrowded(journal)) {
    server.crowdedAt = undefined
    return false
  }
  server.crowdedAt ??= now
  return !isPeerCatchingUp(server) || now - server.crowdedAt >= settings.electionMillis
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
  RaftLog.compact(log, withinJournal(server, Math.min(lastToDrop(server), ...lastAcknowledged(server))))
  checkpoint(server)
}

const adopt = (server: Server, snapshot: Persistent.Snapshot): void => {
  server.snapshot = snapshot
  server.snapshotCharacters = estimateLength(snapshot.elements)
  server.appliedCharacters = 0
}

/** The index up to which to compact. Up to half of each limit stays in the log, for peers that are slightly behind. */
const lastToDrop = ({ applied, log, settings }: Server): number => {
  const lowest = Math.max(log.base.index, applied - Math.floor(settings.snapshotAfter / 2))
  const room = settings.limits.journalCharacters / 2
  return lastBeyond(log, [lowest, applied], room, ({ command }) => RaftLog.charactersIn(command))
}

/**
 * For each peer that keeps up, the last index that it has acknowledged. Later entries may have been lost on the way, so
 * they stay in the log. The peer's window limits their size.
 */
const lastAcknowledged = (server: Server): ReadonlyArray<number> =>
  answeringPeers(server)
    .filter(({ next }) => next > server.applied)
    .map(({ match }) => Math.max(match, server.log.base.index))

/** Raises the index up to which to compact, until the applied entries that stay take a small share of the journal. */
const withinJournal = ({ applied, journal, log }: Server, lowest: number): number =>
  lastBeyond(log, [lowest, applied], journal.share / 16, LogCapacity.heapBytesOf)

/**
 * The highest index above `lowest` whose entry and all later entries up to `highest` exceed `room`, or else `lowest`.
 */
const lastBeyond = (
  log: RaftLog.RaftLog,
  [lowest, highest]: readonly [number, number],
  room: number,
  sizeOf: (entry: RaftLog.Entry) => number
): number => {
  let size = 0
  for (let index = highest; index > lowest; index--) {
    size += sizeOf(RaftLog.at(log, index))
    if (size > room) {
      return index
    }
  }
  return lowest
}

/** Replaces everything on the disk by the current state. */
export const checkpoint = (server: Server): void =>
  emit(server, { _tag: "Checkpoint", changes: Persistent.toChanges(server, server.settings.nodeIds) })

// The leader's side

/**
 * Sends a peer parts of a snapshot: the first alone, and the rest in a window like that of entries. Returns whether it
 * sent any. The oldest unanswered part is lost if the peer has answered a later round, and only that part is resent.
 *
 * Heartbeats wait behind the parts, and a new term would begin the transfer again. So a leader that needs this peer for
 * its majority keeps its role for as long as parts arrive.
 */
export const sendParts = (server: Server, leader: Leader, peer: NodeId, progress: Progress.Progress): boolean => {
  const { settings, snapshot, term } = server
  const { round } = leader
  const flow =
    progress.flow._tag === "Snapshot" ? progress.flow : { of: snapshot, received: 0, receivedIn: round, unanswered: [] }
  const unanswered: Array<Progress.Part> = [...flow.unanswered]
  const isOldestDue = unanswered[0] === undefined || unanswered[0].sentIn < progress.answeredRound
  const of = isOldestDue && flow.received === 0 ? snapshot : flow.of
  const size = of.elements.length

  const sendFrom = (first: number): Progress.Part => {
    const elements = MessageBudget.firstPart(of.elements.slice(first, first + settings.maxItems), budgetOf(server))
    Rounds.announceIfLong(server, peer, elements)
    send(server, peer, { _tag: "InstallSnapshot", term, first, size, snapshot: { ...of, elements }, round })
    progress.sentRound = round
    return { end: first + elements.length, characters: estimateLength(elements), sentIn: round }
  }

  if (isOldestDue) {
    unanswered[0] = sendFrom(flow.received)
    if (flow.received === 0 && unanswered[0].end < size && Rounds.isRecent(server, progress.answeredAt)) {
      Rounds.expectSilence(server)
    }
  }
  while (flow.received > 0 && unanswered.at(-1)!.end < size && hasRoom(server, unanswered)) {
    unanswered.push(sendFrom(unanswered.at(-1)!.end))
  }
  progress.flow = { ...flow, _tag: "Snapshot", of, unanswered }
  return isOldestDue || unanswered.length > flow.unanswered.length
}

const hasRoom = ({ settings: { limits } }: Server, window: ReadonlyArray<Progress.Part>): boolean =>
  window.length < limits.raftMessagesAhead &&
  window.reduce((sum, { characters }) => sum + characters, 0) < limits.raftWindowCharacters

/** Records how much of the snapshot a peer has. Once it has all of it, the leader continues with later entries. */
export const onSnapshotReceived = (
  server: Server,
  from: NodeId,
  response: RaftMessage.Of<"SnapshotReceived">
): void => {
  const { index, received, round } = response
  const progress = Rounds.onResponse(server, from, response)
  if (
    server.role._tag !== "Leader" ||
    progress?.flow._tag !== "Snapshot" ||
    progress.flow.of.lastIncluded.index !== index
  ) {
    return
  }
  const { flow } = progress
  const receivedIn = server.role.round
  if (received === flow.of.elements.length) {
    Progress.replicateAfter(progress, index)
  } else if (received > flow.received) {
    Rounds.expectSilence(server)
    progress.flow = { ...flow, received, receivedIn, unanswered: flow.unanswered.filter(({ end }) => end > received) }
  } else if (received < flow.received && round > flow.receivedIn) {
    // The peer reports fewer elements than before, and not in a delayed response, so it has lost parts in a restart.
    progress.flow = { ...flow, received, receivedIn, unanswered: [] }
  }
}

// The follower's side

/**
 * Collects the parts of a snapshot, and installs the snapshot once it is complete. Parts from two leaders never mix: a
 * leader sends further parts only after the response to its first part, and a first part discards all earlier parts.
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
    // Committed entries can differ after a restart without a disk. The leader would follow a response with entries that
    // this server refuses, and then with the snapshot again, without a pause. Silence makes it wait for the next round.
    return RaftLog.has(server.log, snapshot.lastIncluded) ? respond(size) : undefined
  }
  const known = first > 0 && server.incoming?.lastIncluded.index === index ? server.incoming.elements : []
  const early = server.earlyParts.filter(
    (part) => part.term === term && part.snapshot.lastIncluded.index === index && part.first !== first
  )
  const parts = [message, ...early].toSorted((one, other) => one.first - other.first)
  const elements = parts.reduce(
    (all, part) => (part.first === all.length ? all.concat(part.snapshot.elements) : all),
    known
  )
  server.earlyParts = parts
    .filter((part) => part.first > elements.length)
    .slice(0, server.settings.limits.raftMessagesAhead)
  if (first !== known.length) {
    return respond(known.length)
  }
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
