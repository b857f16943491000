/**
 * Replication of the leader's log (§ 3.5), in batches and without waiting for responses (§ 10.2).
 *
 * A leader sends new entries as if no message were ever lost. A follower that lacks the entry before them refuses them.
 * The leader then searches for the point where the logs diverge, with one message at a time, and continues from there.
 * Nothing here has a timer for retries: the response to the next heartbeat shows which entries a follower lacks.
 */
import type { NodeId } from "../../protocol/NodeId.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as EarlyEntries from "./EarlyEntries.ts"
import * as Progress from "./Progress.ts"
import * as RaftLog from "./RaftLog.ts"
import type * as RaftMessage from "./RaftMessage.ts"
import * as Rounds from "./Rounds.ts"
import {
  budgetOf,
  budgetOfBurst,
  emit,
  followLeader,
  type Leader,
  send,
  sendAfterSync,
  type Server,
  storeEntries
} from "./ServerState.ts"
import * as Snapshots from "./Snapshots.ts"

// The leader's side

/** Sends each peer the entries, the round and the commit index that it has not been sent yet. */
export const replicate = (server: Server, leader: Leader): void => {
  const reached = new Set<NodeId>()
  for (const [peer, progress] of leader.progress) {
    if (progress.next <= server.log.base.index && Snapshots.sendParts(server, leader, peer, progress)) {
      reached.add(peer)
    }
    while (sendEntries(server, leader, peer, progress)) {
      reached.add(peer)
    }
    if (progress.awaitedCommit > progress.sentCommit) {
      sendCommit(server, peer, progress)
    }
  }
  if (reached.size > 0 && reached.size === leader.progress.size) {
    Rounds.postponeHeartbeat(server, leader)
  }
}

/** Sends a peer its next entries, or a heartbeat if the round is new. Returns false if there was nothing to send. */
const sendEntries = (server: Server, leader: Leader, peer: NodeId, progress: Progress.Progress): boolean => {
  const { commit, log, settings, term } = server
  const { flow, next } = progress
  const maySend =
    (flow._tag === "Probe" && !flow.isSent) || (flow._tag === "Replicate" && !isFarAhead(server, progress))
  // The entries that the leader has not begun to sync are new.
  const budget = next > leader.syncing ? budgetOfBurst(server) : budgetOf(server)
  const entries = maySend ? MessageBudget.firstPart(RaftLog.from(log, next, settings.maxItems), budget) : []
  if (entries.length === 0 && progress.sentRound === leader.round) {
    return false
  }
  const previous = flow._tag === "Snapshot" ? RaftLog.origin : RaftLog.positionAt(log, next - 1)
  Rounds.announceIfLong(server, peer, entries)
  send(server, peer, { _tag: "AppendEntries", term, previous, entries, commit, round: leader.round })
  if (flow._tag === "Replicate") {
    Progress.onSent(progress, entries)
  } else if (flow._tag === "Probe") {
    progress.flow = { _tag: "Probe", isSent: true, last: flow.last ?? previous.index + entries.length }
  }
  progress.sentRound = leader.round
  progress.sentCommit = Math.max(progress.sentCommit, Math.min(commit, previous.index + entries.length))
  return true
}

/** Whether so many entries or characters are in flight to a peer that the leader must wait for its responses. */
const isFarAhead = ({ settings }: Server, { inFlightCharacters, match, next }: Progress.Progress): boolean =>
  settings.limits.markIfReached("raftMessagesAhead", (next - match - 1) / settings.maxItems) ||
  settings.limits.markIfReached("raftWindowCharacters", inFlightCharacters)

export const onAppended = (server: Server, from: NodeId, response: RaftMessage.Of<"Appended">): void => {
  const { index, isRefused, previous, round } = response
  const isNewRound = server.role._tag === "Leader" && round > (server.role.progress.get(from)?.answeredRound ?? 0)
  const progress = Rounds.onResponse(server, from, response)
  // Round 0 marks the refusal of a message of an earlier term. During a snapshot transfer, responses are ignored too.
  if (progress === undefined || round === 0 || progress.flow._tag === "Snapshot") {
    return
  }
  // If messages are reordered, one gap causes many refusals. Only a current refusal may make the leader resend.
  const { flow, match, next } = progress
  if (isRefused) {
    // A refusal of an entry that the peer had acknowledged is stale, unless it is of a new round: the log was lost.
    const isCurrent = flow._tag === "Probe" ? previous === next - 1 : previous > match || isNewRound
    // A refusal of later entries may be older than the last acknowledgement, so the search stays above `match`.
    const lowest = previous > match ? match : 0
    return isCurrent ? Progress.probeFrom(progress, Math.max(lowest, Math.min(index, previous - 1)) + 1) : undefined
  }
  const answersHeartbeat = index === previous && previous === next - 1
  if (flow._tag === "Replicate" || answersHeartbeat || index >= (flow.last ?? 0)) {
    Progress.replicateAfter(progress, index)
  } else {
    progress.match = Math.max(match, index)
  }
}

/** Requests a sync of the leader's new entries, because its disk counts towards the majority like any other disk. */
export const syncLog = (server: Server, leader: Leader): void => {
  const index = RaftLog.lastIndex(server.log)
  if (index > leader.syncing) {
    leader.syncing = index
    emit(server, { _tag: "Sync", term: server.term, index })
  }
}

export const onSynced = ({ role, term }: Server, synced: RaftLog.Position): void => {
  if (role._tag === "Leader" && term === synced.term) {
    role.synced = Math.max(role.synced, synced.index)
  }
}

/**
 * Commits the log up to the last entry that a majority has on disk, if that entry is of the leader's own term. An older
 * entry may be on a majority of disks and still be replaced (§ 3.6.2).
 */
export const advanceCommit = (server: Server, leader: Leader): void => {
  const { log, settings, term } = server
  const index = Progress.reachedByMajority(leader.synced, leader.progress, "match")
  if (RaftLog.termAt(log, index) !== term) {
    return
  }
  while (server.commit < index) {
    server.commit += 1
    leader.answeredAt = server.now
    const { request } = RaftLog.at(log, server.commit)
    const origin = request && settings.nodeIds[request.node]
    const progress = origin && leader.progress.get(origin)
    if (progress) {
      progress.awaitedCommit = server.commit
    }
  }
}

/** Sends a peer the commit index. `answer` also tells the peer which of its reads it may answer. */
export const sendCommit = (
  server: Server,
  peer: NodeId,
  progress: Progress.Progress,
  answer?: RaftMessage.ReadAnswer
): void => {
  const commit = RaftLog.positionAt(server.log, server.commit)
  progress.sentCommit = commit.index
  send(server, peer, { _tag: "Committed", commit, ...(answer !== undefined && { answer }) })
}

// The follower's side

export const onAppendEntries = (server: Server, from: NodeId, message: RaftMessage.Of<"AppendEntries">): void => {
  const { commit, entries, previous, round } = message
  // Even a refusal waits for a sync, because it confirms the leader's round, so the server must remember the term.
  const respond = (response: { readonly isRefused: boolean; readonly index: number; readonly round: number }) =>
    sendAfterSync(server, from, { _tag: "Appended", term: server.term, previous: previous.index, ...response })

  if (!followLeader(server, from, message.term)) {
    // The refusal carries round 0, because a round of an earlier term proves nothing about the rounds of this term.
    return respond({ isRefused: true, index: 0, round: 0 })
  }
  if (!RaftLog.has(server.log, previous)) {
    EarlyEntries.keep(server, message)
    return respond({ isRefused: true, index: lastPossibleMatch(server, previous.index), round })
  }
  // Only a conflict removes entries: a delayed message may be shorter than the log, and still agree with it.
  const first = previous.index + 1
  const known = entries.findIndex(({ term }, offset) => !RaftLog.has(server.log, { index: first + offset, term }))
  if (known >= 0) {
    storeEntries(server, first + known, entries.slice(known))
  }
  const index = previous.index + entries.length
  server.commit = Math.max(server.commit, Math.min(commit, index))
  respond({ isRefused: false, index, round })
  const next = EarlyEntries.takeAfter(server, index)
  if (next !== undefined) {
    onAppendEntries(server, from, next)
  }
}

/** The index of the last entry before `index` that the leader may have too. It skips a whole conflicting term. */
const lastPossibleMatch = ({ commit, log }: Server, index: number): number => {
  if (index > RaftLog.lastIndex(log)) {
    return RaftLog.lastIndex(log)
  }
  let candidate = index - 1
  while (candidate > commit && RaftLog.termAt(log, candidate) === RaftLog.termAt(log, index)) {
    candidate -= 1
  }
  return candidate
}

/** Raises a follower's commit index. The term is not checked, since an entry stays committed under later leaders. */
export const onCommitted = (server: Server, commit: RaftLog.Position): void => {
  if (RaftLog.has(server.log, commit)) {
    server.commit = Math.max(server.commit, commit.index)
  }
}
