/**
 * Reads are answered from a node's own state, and are linearizable without an entry in the log (§ 6.4).
 *
 * The leader determines which entry must be applied first: the last entry that is committed when the read arrives. It
 * must still be the leader then, or another leader may have committed more. It proves that in one of two ways.
 *
 * - By read index: a majority answers a round of messages that starts after the read has arrived. This assumes nothing
 *   about clocks.
 * - By lease: a node that answers a leader votes for no other node for an election timeout. A leader that a majority
 *   has answered is therefore the only one until then, counted from when it asked, and needs no messages for a read.
 *   This holds if clocks run at the same speed: within an election timeout, none may gain more than a tenth of it on
 *   another. The time that they show does not matter.
 */
import type { NodeId } from "../../protocol/NodeId.ts"
import * as LogReplication from "./LogReplication.ts"
import type { ReadAnswer, ReadRange } from "./RaftMessage.ts"
import * as Rounds from "./Rounds.ts"
import { emit, type Leader, send, type Server } from "./ServerState.ts"

// The side of the node that a client has asked

export const onReadWanted = ({ reads }: Server, number: number): void => {
  reads.last = Math.max(reads.last, number)
  reads.hasNew = true
}

export const areWaiting = ({ reads }: Server): boolean => reads.last > reads.released

/** Asks the leader, if one is known, which entry this node must apply before it may answer its waiting reads. */
export const askLeader = (server: Server): void => {
  const { incarnation, leader, settings } = server
  server.reads.hasNew = false
  if (leader === undefined || !areWaiting(server)) {
    return
  }
  const reads = { incarnation, upTo: server.reads.last }
  if (leader === settings.self) {
    return onReadIndex(server, leader, reads)
  }
  send(server, leader, { _tag: "ReadIndex", reads })
}

/**
 * Keeps the leader's answer to reads until its entry is applied. The term is not checked, because an answer stays valid
 * under later leaders. A node that is far behind keeps a limited number of answers, and asks again for the rest.
 */
export const onAnswer = ({ incarnation, outgoing, reads, settings }: Server, answer: ReadAnswer): void => {
  const isOwn = answer.reads.incarnation === incarnation && answer.reads.upTo <= reads.last
  if (isOwn && reads.answers.length < settings.maxItems) {
    reads.answers = [...reads.answers, answer]
    outgoing.isAnswered = true
  }
}

/** Lets clients' reads proceed once the entry that the leader named for them has been applied. */
export const release = (server: Server): void => {
  const { applied, reads } = server
  for (const answer of reads.answers) {
    if (answer.index <= applied && answer.reads.upTo > reads.released) {
      emit(server, { _tag: "Readable", first: reads.released + 1, last: answer.reads.upTo })
      reads.released = answer.reads.upTo
    }
  }
  reads.answers = reads.answers.filter((answer) => answer.reads.upTo > reads.released)
}

// The leader's side

/** Determines which entry a node must apply before these reads. A non-leader ignores them, and the node asks again. */
export const onReadIndex = (server: Server, from: NodeId, reads: ReadRange): void => {
  const { commit, role } = server
  if (role._tag !== "Leader") {
    return
  }
  // The commits of earlier terms are known once the first entry of this term is committed.
  const answer = { reads, index: Math.max(commit, role.first) }
  const round = isOnlyLeader(server, role) ? role.confirmed : role.round + 1
  const others = role.heldReads.filter((held) => held.from !== from || held.round !== round)
  role.heldReads = [...others, { from, answer, round }]
}

/** Whether the leader knows without a message that no other node leads: it has no peers, or holds a lease. */
const isOnlyLeader = ({ now, peers, settings }: Server, { confirmedAt }: Leader): boolean =>
  peers.length === 0 || (settings.hasLeases && now < confirmedAt + 0.9 * settings.electionMillis)

/** Answers the held reads whose round a majority has confirmed, and starts a new round for the remaining reads. */
export const answerConfirmed = (server: Server, leader: Leader): void => {
  for (const { answer, from } of leader.heldReads.filter(({ round }) => round <= leader.confirmed)) {
    const progress = leader.progress.get(from)
    if (progress === undefined) {
      onAnswer(server, answer)
    } else {
      LogReplication.sendCommit(server, from, progress, answer)
    }
  }
  leader.heldReads = leader.heldReads.filter(({ round }) => round > leader.confirmed)
  // One round at a time: reads that arrive in the meantime share the next round.
  if (leader.heldReads.length > 0 && leader.confirmed === leader.round) {
    Rounds.begin(server, leader)
  }
}
