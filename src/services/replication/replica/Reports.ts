/**
 * Sends messages, and records the reports of peers. Unless it is brief, a message reports how many items of each log
 * its sender has. Every other mechanism relies on these counts: they are the protocol's only acknowledgement.
 *
 * A node sends each peer its view in full once, with the names of all logs, and afterwards only the view's id. If the
 * first message is lost, or the peer has restarted, the peer does not know the id, and asks.
 */
import { collectorOf, emit, ownLog, type Peer, type Reason } from "./Common.ts"
import type { Gossip } from "./Gossip.ts"
import * as Logs from "./Logs.ts"
import * as Message from "./Message.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends Settling.Replica {
  readonly reports: {
    /** The id of the last view that was multicast in full. Even peers that have not reported are likely to know it. */
    multicastView: Logs.ViewId | undefined
    /** The time at which this node last reported to the collector (see `collectorOf`). */
    collectedAt: number
  }
}

export const make = (now: number): Replica["reports"] => ({ multicastView: undefined, collectedAt: now })

type Runs = ReadonlyArray<Logs.Run>

/** Sends a peer a report of this replica's counts, with these items and parts. */
export const send = (replica: Replica, to: Peer, runs: Runs = [], parts: ReadonlyArray<Message.Part> = []): void => {
  const { logs, now, reports, settings } = replica
  const { id } = Logs.currentView(logs)
  const isInFull = (to.view ?? reports.multicastView) !== id && to.sentView !== id
  const hasStable = now - to.sentStableAt >= settings.millis.sendStableEvery
  const isSettled = Settling.isSettled(replica) && to.settled !== id
  to.sentView = id
  to.sentStableAt = hasStable ? now : to.sentStableAt
  reports.collectedAt = to === collectorOf(replica) ? now : reports.collectedAt
  const message = Message.encode(replica, runs, parts, { isInFull, hasStable, isSettled })
  emit(replica, { _tag: "Send", to: to.id, message })
}

/** Pushes items with only the count of this node's own log. If they refer to other logs, it sends a full report. */
export const sendBriefly = (replica: Replica, to: Peer, runs: Runs): void => {
  const message = Message.encodeBrief(ownLog(replica), runs)
  return message === undefined ? send(replica, to, runs) : emit(replica, { _tag: "Send", to: to.id, message })
}

/** Sends a peer a part that requests a reply, and notes the reason until the peer sends anything. */
export const ask = (replica: Replica, peer: Peer, request: Message.Of<"Ask" | "Accept">, reason: Reason): void => {
  peer.asked = reason
  send(replica, peer, [], [request])
}

/** Encodes a push that is the same for all of its receivers. */
export const forMulticast = (replica: Replica, runs: Runs): Gossip => {
  const { id } = Logs.currentView(replica.logs)
  const isInFull = replica.reports.multicastView !== id
  replica.reports.multicastView = id
  return Message.encode(replica, runs, [], { isInFull, hasStable: true, isSettled: Settling.isSettled(replica) })
}

/** Makes the next message to a peer list all logs by name, because the peer may not know this replica's view. */
export const sendViewAgain = ({ reports }: Replica, peer: Peer): void => {
  peer.view = undefined
  peer.sentView = undefined
  reports.multicastView = undefined
}

/** Records what a message reports about its sender: its counts, its view, and that it is alive. */
export const record = ({ own, reports }: Replica, peer: Peer, report: Message.Report): void => {
  const { have, isSettled, route, view } = report
  peer.have = have
  peer.isSuspected = false
  if (route === "brief") {
    return
  }
  peer.view = view.id
  peer.settled = isSettled ? view.id : peer.settled
  // A forwarded message does not show that the peer receives this node's messages.
  peer.asked = route === "forwarded" ? peer.asked : undefined
  reports.multicastView = route === "direct" ? reports.multicastView : view.id
  if (view.current.includes(own.at(-1)!)) {
    peer.firstReport ??= have
  }
}
