/**
 * Rounds prove that a leader still leads. Every message of a leader carries the number of its current round, and every
 * response repeats that number. Once a majority has answered a round, no other leader existed when the round began.
 */
import { estimateLength } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as Progress from "./Progress.ts"
import * as RaftLog from "./RaftLog.ts"
import {
  becomeFollower,
  budgetOf,
  emit,
  type Leader,
  observeTerm,
  send,
  type Server,
  startTimer
} from "./ServerState.ts"

/** Starts a new round of messages to all peers. It also repeats a pending sync, in case the disk has failed. */
export const begin = (server: Server, leader: Leader): void => {
  leader.round += 1
  leader.roundsAt.set(leader.round, server.now)
  leader.syncing = leader.synced
}

/** Records a peer's response, and returns the peer's progress. Undefined if this server does not lead in that term. */
export const onResponse = (
  server: Server,
  from: NodeId,
  { round, term }: { readonly round: number; readonly term: number }
): Progress.Progress | undefined => {
  observeTerm(server, term)
  const progress = server.role._tag === "Leader" && term === server.term ? server.role.progress.get(from) : undefined
  if (progress !== undefined) {
    progress.answeredRound = Math.max(progress.answeredRound, round)
    progress.answeredAt = server.now
  }
  return progress
}

/** Records the last round of messages that a majority has answered, which proves that this server still led then. */
export const confirm = (server: Server, leader: Leader): void => {
  const answered = Progress.reachedByMajority(leader.round, leader.progress, "answeredRound")
  for (const [round, beganAt] of leader.roundsAt) {
    if (round <= answered) {
      leader.confirmed = round
      leader.confirmedAt = beganAt
      leader.answeredAt = server.now
      leader.roundsAt.delete(round)
    }
  }
}

/**
 * Starts a round of heartbeats, or steps down if a majority has stopped answering. If only the answers are lost, the
 * followers still receive heartbeats, and would never elect another leader. On a slow link a round waits behind
 * entries, so answers to entries count too.
 */
export const onHeartbeatTimer = (server: Server, leader: Leader): void => {
  const [oldest = server.now] = leader.roundsAt.values()
  if (isRecent(server, Math.max(oldest, leader.answeredAt)) || server.now < leader.longArrivesBy) {
    return begin(server, leader)
  }
  emit(server, { _tag: "Log", level: "Info", text: `steps down in term ${server.term}: no answers from a majority` })
  becomeFollower(server, server.term)
}

/** Whether a peer that last answered at `answeredAt` still counts as alive, as it does for four election timeouts. */
export const isRecent = ({ now, settings }: Server, answeredAt: number): boolean =>
  now - answeredAt <= 4 * settings.electionMillis

/** Delays the next heartbeat, as all peers were just sent a message, unless the last confirmed round is too old. */
export const postponeHeartbeat = (server: Server, leader: Leader): void => {
  if (server.now - leader.confirmedAt < server.settings.electionMillis) {
    startTimer(server, "heartbeat")
  }
}

/**
 * Warns a peer before an oversized command or snapshot element. It is never split, so it delays a leader's heartbeats,
 * or a follower's answers to them.
 */
export const announceIfLong = (server: Server, peer: NodeId, items: ReadonlyArray<unknown>): void => {
  if (items.length === 1 && estimateLength(items[0]) > budgetOf(server).characters) {
    expectSilence(server)
    send(server, peer, { _tag: "Committed", commit: RaftLog.positionAt(server.log, server.commit), isNextLong: true })
  }
}

/** After such a warning, a follower counts its leader as alive until `longArrivesBy`, or until its next message. */
export const onAnnounced = (server: Server, from: NodeId): void => {
  server.leaderSeenAt = from === server.leader ? longArrivesBy(server) : server.leaderSeenAt
  expectSilence(server)
}

/** A leader does not step down while a long item or a part of a snapshot crosses one of its links. */
export const expectSilence = (server: Server): void => {
  if (server.role._tag === "Leader") {
    server.role.longArrivesBy = longArrivesBy(server)
  }
}

/** When an announced long item is due. A client gives up by then too, so a slower command is not proposed again. */
const longArrivesBy = ({ now, settings }: Server): number => now + 8 * settings.electionMillis
