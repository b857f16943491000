/**
 * Finds out how many of this node's items a second node has. Without it, `Durability` `replicated` could not hold a
 * reply back until the write would survive a crash.
 *
 * A peer confirms items with any message that reports them. Usually no node waits for that, as repair is enough. If the
 * application does wait, a push asks the peer that has confirmed items last. If there is no reply in time (the timer
 * `confirm`), the node asks all peers.
 */
import type { NodeId } from "../../../protocol/NodeId.ts"
import { appendedCount, emit, oneOf, peersOf, startTimer } from "./Common.ts"
import { askAlways } from "./Message.ts"
import * as Offers from "./Offers.ts"
import { onAsked, type Peer } from "./Progress.ts"
import * as Reports from "./Reports.ts"

export interface Replica extends Offers.Replica {
  readonly confirmation: {
    /** How many of this node's items some peer has confirmed, and how many the application waits to see confirmed. */
    confirmed: number
    awaited: number
    /** The peer that has confirmed items last, and so is probably alive. */
    confirmer: NodeId | undefined
    /** How many items this node had appended when a push last asked because many were unconfirmed. */
    askedAt: number
  }
}

export const make = (): Replica["confirmation"] => ({ confirmed: 0, awaited: 0, confirmer: undefined, askedAt: 0 })

/** Notes that the application waits until some peer has `count` of this node's items. */
export const onWanted = (replica: Replica, count: number): void => {
  const { awaited } = replica.confirmation
  if (count > confirmed(replica)) {
    startTimer(replica, { _tag: "confirm" }, awaited > confirmed(replica) ? "if idle" : "restart")
  }
  replica.confirmation.awaited = Math.max(awaited, count)
}

/** The target that a push asks to confirm its items at once, if any. */
export const chooseTarget = (replica: Replica, targets: ReadonlyArray<Peer>): Peer | undefined => {
  const { confirmation, settings } = replica
  const isAsking = settings.wantsConfirmation || takeTurnToAsk(replica)
  return isAsking && targets.length > 0
    ? (targets.find(({ id }) => id === confirmation.confirmer) ?? oneOf(replica, targets))
    : undefined
}

/**
 * A node also asks once many of its items are unconfirmed, as a peer without items of its own is silent. Only a few of
 * its pushes then ask. If all did, the replies would overfill a busy link, and the items would stay unconfirmed.
 */
const takeTurnToAsk = (replica: Replica): boolean => {
  const {
    confirmation,
    settings: { limits }
  } = replica
  const isDue =
    limits.markIfReached("unconfirmedItems", unconfirmed(replica)) &&
    appendedCount(replica) - confirmation.askedAt >= limits.unconfirmedItems / 10
  confirmation.askedAt = isDue ? appendedCount(replica) : confirmation.askedAt
  return isDue
}

export const confirmed = ({ confirmation }: Replica): number => confirmation.confirmed

export const unconfirmed = (replica: Replica): number => appendedCount(replica) - confirmed(replica)

/**
 * Counts how many of this node's items a peer has. If the node has several logs, the items of a later log count only if
 * the peer has all items of the earlier logs.
 */
export const onReport = (replica: Replica, { have, id }: Peer): void => {
  const { confirmation, logs, own } = replica
  const firstGap = own.findIndex((position) => (have[position] ?? 0) < logs.all[position]!.count)
  const complete = firstGap < 0 ? own : own.slice(0, firstGap + 1)
  const count = complete.reduce((sum, position) => sum + (have[position] ?? 0), 0)
  if (count > confirmation.confirmed) {
    confirmation.confirmed = count
    confirmation.confirmer = id
    emit(replica, { _tag: "Confirmed", count })
    if (confirmation.awaited > count) {
      startTimer(replica, { _tag: "confirm" }, "restart")
    }
  }
}

export const onTimer = (replica: Replica): void => {
  if (replica.confirmation.awaited > replica.confirmation.confirmed) {
    peersOf(replica).forEach((peer) => request(replica, peer))
    startTimer(replica, { _tag: "confirm" }, "next delay")
  }
}

/** Sends or offers a peer all items that it has not reported having, and asks it to reply with its counts. */
export const request = (replica: Offers.Replica, peer: Peer): void => {
  const { parts, runs } = Offers.itemsOrOffer(replica, peer)
  onAsked(peer, "other", true)
  Reports.send(replica, peer, runs, [...parts, askAlways])
}
