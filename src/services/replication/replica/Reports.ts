/**
 * Sends messages. Unless it is brief, a message reports how many items of each log its sender has. Every other
 * mechanism relies on these counts: they are the protocol's only acknowledgement.
 *
 * A node sends each peer its view in full once, with the names of all logs, and afterwards only the view's id. If the
 * first message is lost, or the peer has restarted, the peer does not know the id, and asks.
 */
import { collectorOf, type Common, emit } from "./Common.ts"
import type { Gossip } from "./Gossip.ts"
import * as Logs from "./Logs.ts"
import * as Message from "./Message.ts"
import { forgetView, onAsked, type Peer, type Reason, type Report } from "./Progress.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends Settling.Replica {
  readonly reports: {
    readonly links: Array<Link>
    /** The id of the last view that was multicast in full. Even peers that have not reported are likely to know it. */
    multicastView: Logs.ViewId | undefined
    /** The time at which this node last reported to the collector (see `collectorOf`). */
    collectedAt: number
  }
}

/** What this node and a peer have told each other, so that messages need not repeat it. */
interface Link {
  /** The view of the peer's last message that listed all logs by name. Its later messages have only that view's id. */
  receivedView: Logs.View | undefined
  /** The id of the last view whose logs this node has listed for the peer. */
  sentView: Logs.ViewId | undefined
  /** The time at which the peer was last told how many items all nodes have (the stable counts). */
  sentStableAt: number
}

export const make = ({ now, settings }: Common): Replica["reports"] => ({
  links: settings.nodeIds.map(newLink),
  multicastView: undefined,
  collectedAt: now
})

const newLink = (): Link => ({ receivedView: undefined, sentView: undefined, sentStableAt: -Infinity })

export const forget = ({ reports }: Replica, peer: Peer): void => void (reports.links[peer.index] = newLink())

export const sinceCollected = ({ now, reports }: Replica): number => now - reports.collectedAt

type Runs = ReadonlyArray<Logs.Run>

/** Sends a peer a report of this replica's counts, with these items and parts. */
export const send = (replica: Replica, to: Peer, runs: Runs = [], parts: ReadonlyArray<Message.Part> = []): void => {
  const { logs, now, reports, settings } = replica
  const { id } = Logs.currentView(logs)
  const link = reports.links[to.index]!
  const isInFull = (to.view ?? reports.multicastView) !== id && link.sentView !== id
  const hasStable = now - link.sentStableAt >= settings.millis.sendStableEvery
  const isSettled = Settling.isNewsTo(replica, to)
  link.sentView = id
  link.sentStableAt = hasStable ? now : link.sentStableAt
  reports.collectedAt = to === collectorOf(replica) ? now : reports.collectedAt
  const message = Message.encode(replica, runs, parts, { isInFull, hasStable, isSettled })
  emit(replica, { _tag: "Send", to: to.id, message })
}

/** Pushes items with only the count of this node's own log. If they refer to other logs, it sends a full report. */
export const sendBriefly = (replica: Replica, to: Peer, runs: Runs): void => {
  const message = Message.encodeBrief(replica, runs)
  return message === undefined ? send(replica, to, runs) : emit(replica, { _tag: "Send", to: to.id, message })
}

/** Sends a peer a part that requests a reply, and notes the reason until the peer sends anything. */
export const ask = (replica: Replica, peer: Peer, request: Message.Of<"Ask" | "Accept">, reason: Reason): void => {
  onAsked(peer, reason, request._tag === "Ask" && request.when === "always")
  send(replica, peer, [], [request])
}

/** Encodes a push that is the same for all of its receivers. */
export const forMulticast = (replica: Replica, runs: Runs): Gossip => {
  const { id } = Logs.currentView(replica.logs)
  const isInFull = replica.reports.multicastView !== id
  replica.reports.multicastView = id
  return Message.encode(replica, runs, [], { isInFull, hasStable: true, isSettled: Settling.isSettled(replica) })
}

/** A peer that asks may have missed this replica's view, so the reply has it in full, unless the peer reports it. */
export const onAsk = ({ reports }: Replica, peer: Peer): void => void (reports.links[peer.index]!.sentView = undefined)

/** Makes the next message to a peer list all logs by name, because the peer may not know this replica's view. */
export const sendViewAgain = ({ reports }: Replica, peer: Peer): void => {
  forgetView(peer)
  reports.links[peer.index]!.sentView = undefined
  reports.multicastView = undefined
}

/**
 * The view of a peer's message. If the message has `named` its logs, the view is kept for the peer's later messages.
 * Otherwise its id is looked up among the views that this node or the peer has recently reported.
 */
export const receiveView = (
  { logs, reports }: Replica,
  peer: Peer,
  gossip: Gossip,
  named: ReadonlyArray<Logs.Position> | undefined
): Logs.View | undefined => {
  const link = reports.links[peer.index]!
  if (named === undefined) {
    return [Logs.currentView(logs), link.receivedView, ...logs.reported].find((view) => view?.id === gossip.logs)
  }
  const view = Logs.viewOf(logs, named, gossip.have)
  link.receivedView = gossip.brief ? link.receivedView : view
  return view
}

/** The other receivers of a multicast have probably got its view too. */
export const onReport = ({ reports }: Replica, { route, view }: Report): void => {
  if (route === "to forward" || route === "forwarded") {
    reports.multicastView = view.id
  }
}
