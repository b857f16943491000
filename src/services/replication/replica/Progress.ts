/**
 * What a replica knows about a peer, like `Progress` in etcd's raft. All mechanisms read it, and only the transitions
 * in this file change it. Without it, a node could not tell which items a peer lacks, or whether the peer replies.
 */
import type { Types } from "effect"
import type { NodeId } from "../../../protocol/NodeId.ts"
import type { Counts, View, ViewId } from "./Logs.ts"

export interface Peer {
  readonly id: NodeId
  readonly index: number
  /** The peer's last report: how many items it has of each log, and the id of its view (its list of logs). */
  readonly have: Counts
  readonly view: ViewId | undefined
  /** Why the peer was asked for a reply, if it has sent nothing since. */
  readonly asked: Reason | undefined
  /** Whether it was asked to reply in any case, and has not. Otherwise silence may mean that it has the same items. */
  readonly owesReply: boolean
  /** Whether the topology avoids the peer, because it did not reply although others depend on it. */
  readonly isSuspected: boolean
}

/** Why a node asks. After a `loss`, items in the reply were lost. Otherwise they may just have been in flight. */
export type Reason = "loss" | "other"

/** What a message says about its sender. `Gossip` explains the fields. */
export interface Report {
  readonly view: View
  readonly have: Counts
  readonly stable: Counts | undefined
  readonly isSettled: boolean
  /** The closed logs of the view that the sender has retired, with their final counts. */
  readonly retired: View["closed"]
  /** How the message was sent: to this node alone, as a short push, or to many nodes, of which one forwards it. */
  readonly route: "direct" | "brief" | "to forward" | "forwarded"
}

const unknown = { have: [], view: undefined, asked: undefined, owesReply: false, isSuspected: false }

export const make = (id: NodeId, index: number): Peer => ({ id, index, ...unknown })

export const onAsked = (peer: Types.Mutable<Peer>, reason: Reason, mustReply: boolean): void => {
  peer.asked = reason
  peer.owesReply ||= mustReply
}

export const onSuspected = (peer: Types.Mutable<Peer>): void => void (peer.isSuspected = true)

/** Records the peer's counts, its view, and that it is alive. Returns why it had been asked, if it had. */
export const onReport = (peer: Types.Mutable<Peer>, { have, route, view }: Report): Reason | undefined => {
  const { asked } = peer
  peer.have = have
  peer.isSuspected = false
  if (route !== "brief") {
    peer.view = view.id
  }
  // A forwarded message does not show that the peer receives this node's messages.
  if (route !== "brief" && route !== "forwarded") {
    peer.asked = undefined
  }
  return asked
}

/** Only an answer shows that the peer receives this node's requests. Its other messages also cross a one-way cut. */
export const onAnswer = (peer: Types.Mutable<Peer>): void => void (peer.owesReply = false)

export const forgetView = (peer: Types.Mutable<Peer>): void => void (peer.view = undefined)

export const forget = (peer: Peer): void => void Object.assign(peer, unknown)
