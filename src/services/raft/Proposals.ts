/**
 * Forwards the commands of a node's clients to the leader, and never floods the link.
 *
 * - The commands in flight fill at most a window of `raftWindowCharacters`. The other commands wait in a queue, so a
 *   command whose client gives up in the meantime is never sent.
 * - A timer cannot distinguish a lost command from a slow one. So it repeats commands only a few times, and only while
 *   that costs about as much as a heartbeat. Otherwise it sends `Inquire`, which travels behind the commands. The
 *   leader answers with the commands that are `Missing`, and only those are sent again.
 * - A follower's command crosses the link twice, to the leader and back, so a long one times out sooner there.
 */
import type { Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as LogCapacity from "../storage/LogCapacity.ts"
import * as Envelope from "./Envelope.ts"
import * as RaftLog from "./RaftLog.ts"
import type * as RaftMessage from "./RaftMessage.ts"
import * as Rounds from "./Rounds.ts"
import { budgetOfBurst, type PendingCommand, send, type Server, storeEntries } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

// The side of the node that a client has asked

/** Sends the leader, if one is known, as many queued commands as fit into the window of characters in flight. */
export const sendQueued = (server: Server): void => {
  const { leader, outgoing, pending, settings } = server
  if (leader === undefined || outgoing.queued.size === 0) {
    return
  }
  const proposals: Array<RaftMessage.Proposal> = []
  let { journal } = server
  for (const number of outgoing.queued) {
    if (isWindowFull(server)) {
      break
    }
    const next = pending.get(number)
    if (leader === settings.self && next !== undefined) {
      // A leader's own command stays in the queue until it fits, so its client learns that it was never applied.
      if (!hasRoom(journal, next.command)) {
        break
      }
      journal = LogCapacity.including(journal, entryOf(server, next))
    }
    outgoing.queued.delete(number)
    if (next !== undefined) {
      outgoing.sent += next.characters
      next.sentUpTo = outgoing.sent
      next.isSent = true
      next.sends += 1
      proposals.push({ request: next.request, command: next.command })
    }
  }
  if (leader === settings.self) {
    return onPropose(server, proposals)
  }
  for (const commands of MessageBudget.partsOf(proposals, budgetOfBurst(server))) {
    Rounds.announceIfLong(server, leader, commands)
    send(server, leader, { _tag: "Propose", commands })
  }
}

/** Resends the unapplied commands if they are short and were sent rarely. Otherwise asks the leader which it lacks. */
export const retry = (server: Server): void => {
  const { incarnation, leader, outgoing, pending, self, settings } = server
  if (leader === undefined || pending.size === 0) {
    return
  }
  const sent = [...pending.values()].filter(({ request }) => !outgoing.queued.has(request.number))
  const numbers = sent.map(({ request }) => request.number)
  if (isCheapToRepeat(sent) && !isWindowFull(server)) {
    return queueFirst(server, numbers)
  }
  const first = numbers[0] ?? 0
  const count = (numbers.at(-1) ?? -1) - first + 1
  const inquiry = { _tag: "Inquire", node: self, incarnation, first, count, sent: outgoing.sent } as const
  return leader === settings.self ? onInquire(server, leader, inquiry) : send(server, leader, inquiry)
}

/** Queues the commands that the leader lacks again, except for those that were resent after the inquiry. */
export const onMissing = (server: Server, { incarnation, numbers, sent }: RaftMessage.Of<"Missing">): void => {
  const { outgoing, pending } = server
  if (incarnation === server.incarnation && sent <= outgoing.sent) {
    onArrived(server, sent)
    const lost = numbers.filter((number) => (pending.get(number)?.sentUpTo ?? Number.POSITIVE_INFINITY) <= sent)
    queueFirst(server, lost)
  }
}

/** Frees the window when a command is applied: every command sent before it has arrived, or is lost. */
export const onApplied = (server: Server, { sentUpTo }: PendingCommand): void => onArrived(server, sentUpTo)

const onArrived = ({ outgoing }: Server, sent: number): void => {
  outgoing.arrived = Math.max(outgoing.arrived, sent)
  outgoing.isAnswered = true
}

const isWindowFull = ({ outgoing, settings }: Server): boolean =>
  settings.limits.markIfReached("raftWindowCharacters", outgoing.sent - outgoing.arrived)

const queueFirst = ({ outgoing }: Server, numbers: ReadonlyArray<number>): void => {
  outgoing.queued = new Set([...numbers, ...outgoing.queued])
}

const isCheapToRepeat = (commands: ReadonlyArray<PendingCommand>): boolean =>
  commands.every(({ sends }) => sends < maxCheapSends) &&
  commands.reduce((sum, { characters }) => sum + characters, 0) <= maxCheapCharacters

/** How often short commands are sent before the node inquires. Resending takes one message, and inquiring three. */
const maxCheapSends = 6
const maxCheapCharacters: number = 2_048

// The leader's side

/**
 * Appends the proposed commands that the log lacks. They are ignored if this server does not lead, has too many
 * uncommitted commands, or has no room in its journal. The proposing node then sends them again.
 */
export const onPropose = (server: Server, proposals: ReadonlyArray<RaftMessage.Proposal>): void => {
  const { log, role, sessions, settings } = server
  if (role._tag !== "Leader") {
    return
  }
  const entries: Array<RaftLog.Entry> = []
  for (const proposal of proposals) {
    const { command, request } = proposal
    const name = Sessions.nameOf(request)
    if (role.unapplied.has(name) || Sessions.isDone(sessions, request)) {
      continue
    }
    if (role.unapplied.size >= settings.maxUncommitted) {
      settings.limits.reached("raftUncommitted")
    } else if (hasRoom(server.journal, command)) {
      const entry = entryOf(server, proposal)
      role.unapplied.set(name, proposal)
      entries.push(entry)
      server.journal = LogCapacity.including(server.journal, entry)
    }
  }
  if (entries.length > 0) {
    storeEntries(server, RaftLog.lastIndex(log) + 1, entries)
  }
}

/** A full journal still takes the command to forget ids from its reserve, or it would stay full. */
const hasRoom = (journal: LogCapacity.Usage, command: Schema.Json): boolean =>
  LogCapacity.fits(journal, command) || Envelope.isForget(command)

const entryOf = ({ term }: Server, { command, request }: RaftMessage.Proposal): RaftLog.Entry => ({
  term,
  command,
  request
})

/**
 * Tells a node which of its commands the log lacks. The answer frees that node's window, so the leader does not answer
 * while a whole window of the node's commands is uncommitted. That bounds the size of the uncommitted entries.
 */
export const onInquire = (server: Server, from: NodeId, inquiry: RaftMessage.Of<"Inquire">): void => {
  const { role, sessions, settings } = server
  const { count, first, incarnation, node, sent } = inquiry
  if (role._tag !== "Leader" || role.unapplied.size >= settings.maxUncommitted) {
    return
  }
  const uncommitted = [...role.unapplied.values()].filter(({ request }) => request.node === node)
  if (settings.limits.markIfReached("raftWindowCharacters", RaftLog.charactersOf(uncommitted))) {
    return
  }
  const isMissing = (number: number) => {
    const request = { node, incarnation, number, floor: first }
    return !Sessions.isDone(sessions, request) && !role.unapplied.has(Sessions.nameOf(request))
  }
  const asked = Array.from({ length: Math.min(count, settings.maxUncommitted) }, (_, offset) => first + offset)
  const missing = { _tag: "Missing", incarnation, numbers: asked.filter(isMissing), sent } as const
  return from === settings.self ? onMissing(server, missing) : send(server, from, missing)
}
