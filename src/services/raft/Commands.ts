/**
 * The commands of a node's clients. The node sends a command to the leader until it has applied the command itself, and
 * answers the client then. So the log may have a command several times, and `Sessions` skip the copies.
 */
import type { Schema } from "effect"
import { above } from "../shared/Incarnation.ts"
import { invariant } from "../shared/Halt.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as RaftLog from "./RaftLog.ts"
import type { Proposal } from "./RaftMessage.ts"
import { budgetOf, emit, type PendingCommand, send, type Server, storeEntries } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

export const onSubmitted = (server: Server, number: number, command: Schema.Json): void => {
  const [floor = number] = server.pending.keys()
  invariant(floor <= number, "commands arrive in the order of their numbers")
  const request = { node: server.self, incarnation: server.incarnation, number, floor }
  const pending = { request, command, isSent: false }
  server.pending.set(number, pending)
  propose(server, [pending])
}

/** Whether the error is definite is decided in the step that drops the command, so it cannot be sent afterwards. */
export const onGivenUp = (server: Server, number: number): void => {
  const pending = server.pending.get(number)
  if (pending !== undefined) {
    server.pending.delete(number)
    emit(server, { _tag: "Fail", number, reason: pending.isSent ? "in doubt" : "never sent" })
  }
}

export const resend = (server: Server): void => propose(server, [...server.pending.values()])

/** Sends commands to the leader, if there is one. */
const propose = (server: Server, commands: ReadonlyArray<PendingCommand>): void => {
  const { leader, settings } = server
  if (leader === undefined) {
    return
  }
  for (const pending of commands) {
    pending.isSent = true
  }
  const proposals = commands.map(({ command, request }) => ({ request, command }))
  if (leader === settings.self) {
    return onPropose(server, proposals)
  }
  for (const part of MessageBudget.partsOf(proposals, budgetOf(server))) {
    send(server, leader, { _tag: "Propose", commands: part })
  }
}

/**
 * Appends the commands that the log does not have. They are ignored if this server does not lead, or has too many
 * uncommitted commands: their node sends them again.
 */
export const onPropose = (server: Server, proposals: ReadonlyArray<Proposal>): void => {
  const { log, role, sessions, settings, term } = server
  if (role._tag !== "Leader") {
    return
  }
  const entries: Array<RaftLog.Entry> = []
  for (const { command, request } of proposals) {
    const name = Sessions.nameOf(request)
    const isKnown = role.unapplied.has(name) || Sessions.isDone(sessions, request)
    if (!isKnown && role.unapplied.size < settings.maxUncommitted) {
      role.unapplied.add(name)
      entries.push({ term, command, request })
    } else if (!isKnown) {
      settings.limits.reached("raftUncommitted")
    }
  }
  if (entries.length > 0) {
    storeEntries(server, RaftLog.lastIndex(log) + 1, entries)
  }
}

/** Applies the committed entries in order. */
export const applyCommitted = (server: Server): void => {
  while (server.applied < server.commit) {
    server.applied += 1
    const { command, request } = RaftLog.at(server.log, server.applied)
    if (request !== undefined) {
      applyOnce(server, { request, command })
    }
  }
}

const applyOnce = (server: Server, { command, request }: Proposal): void => {
  const { pending, role, sessions } = server
  const isOwn = request.node === server.self && request.incarnation === server.incarnation
  if (role._tag === "Leader") {
    role.unapplied.delete(Sessions.nameOf(request))
  }
  if (request.incarnation < Sessions.incarnationOf(sessions, request.node)) {
    return isOwn ? renewIncarnation(server) : undefined
  }
  if (!Sessions.isDone(sessions, request)) {
    Sessions.record(sessions, request)
    const isAwaited = isOwn && pending.delete(request.number)
    emit(server, { _tag: "Apply", command, number: isAwaited ? request.number : undefined })
  }
}

/**
 * An earlier incarnation of this node had a greater number, because the clock was set back, so the current commands are
 * skipped. Repeats them under an incarnation that is greater still.
 */
const renewIncarnation = (server: Server): void => {
  server.incarnation = above(server.incarnation, Sessions.incarnationOf(server.sessions, server.self))
  for (const pending of server.pending.values()) {
    pending.request = { ...pending.request, incarnation: server.incarnation }
  }
  server.forwardedTo = undefined
}

/**
 * Ends the pending commands that an installed snapshot includes, or may include. If a greater incarnation has replaced
 * this node's session, the snapshot does not show which commands were applied. A repetition could apply one twice.
 */
export const onSnapshotInstalled = (server: Server): void => {
  const isReplaced = server.incarnation < Sessions.incarnationOf(server.sessions, server.self)
  for (const [number, { isSent, request }] of server.pending) {
    if (Sessions.isDone(server.sessions, request)) {
      server.pending.delete(number)
      emit(server, { _tag: "Fail", number, reason: "result lost" })
    } else if (isReplaced && isSent) {
      onGivenUp(server, number)
    }
  }
}
