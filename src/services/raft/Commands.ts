/**
 * The commands of a node's clients. `Proposals` sends a command to the leader until the node has applied the command
 * itself, and the node answers the client then. So the log may have a command several times, and `Sessions` skips the
 * duplicates.
 */
import type { Schema } from "effect"
import { above } from "../shared/Incarnation.ts"
import { invariant } from "../shared/invariant.ts"
import * as Proposals from "./Proposals.ts"
import * as RaftLog from "./RaftLog.ts"
import type { Proposal } from "./RaftMessage.ts"
import { emit, type Server } from "./ServerState.ts"
import * as Sessions from "./Sessions.ts"

export const onSubmitted = (server: Server, number: number, command: Schema.Json): void => {
  const [floor = number] = server.pending.keys()
  invariant(floor <= number, "commands arrive in the order of their numbers")
  const request = { node: server.self, incarnation: server.incarnation, number, floor }
  const characters = RaftLog.charactersIn(command)
  server.pending.set(number, { request, command, characters, isSent: false, sends: 0, sentUpTo: 0 })
  server.outgoing.queued.add(number)
}

/** Drops a command whose client gave up, and says if it was ever sent. One step does both, so it is not sent later. */
export const onGivenUp = (server: Server, number: number): void => {
  const pending = server.pending.get(number)
  if (pending !== undefined) {
    server.pending.delete(number)
    server.outgoing.queued.delete(number)
    emit(server, { _tag: "Fail", number, reason: pending.isSent ? "in doubt" : "never sent" })
  }
}

/** Applies the committed entries in order. */
export const applyCommitted = (server: Server): void => {
  while (server.applied < server.commit) {
    server.applied += 1
    const { command, request } = RaftLog.at(server.log, server.applied)
    server.appliedCharacters += RaftLog.charactersIn(command)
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
    const awaited = isOwn ? pending.get(request.number) : undefined
    if (awaited !== undefined) {
      pending.delete(request.number)
      Proposals.onApplied(server, awaited)
    }
    emit(server, { _tag: "Apply", index: server.applied, command, number: awaited && request.number })
  }
}

/**
 * Handles an earlier incarnation of this node that had a greater number because the clock was set back, so the current
 * commands are being skipped. Sends them again under an incarnation that is greater still.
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
 * this node's session, the snapshot does not show which commands were applied. Resending one could apply it twice.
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
