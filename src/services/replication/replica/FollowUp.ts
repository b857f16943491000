/**
 * Follows up a repair: if this node has received lost items, other nodes probably lack them too, so it compares its
 * counts with a few of them (the timer `follow-up`). No guarantee depends on this. Without it, each of those nodes
 * would wait until `Repair` finds its loss.
 */
import { isAhead } from "../VersionVector.ts"
import { startTimer } from "./Common.ts"
import { choosePeer } from "./Idle.ts"
import * as Logs from "./Logs.ts"
import { askIfDifferent } from "./Message.ts"
import type { Peer } from "./Progress.ts"
import * as Reports from "./Reports.ts"

export interface Replica extends Reports.Replica {
  /** This node's counts when it last received lost items, and how many comparisons with peers are still to follow. */
  readonly followUp: { repaired: Logs.Counts; comparisonsLeft: number }
}

export const make = (): Replica["followUp"] => ({ repaired: [], comparisonsLeft: 0 })

export const onLostItems = (replica: Replica): void => {
  replica.followUp.repaired = Logs.counts(replica.logs)
  compareSoon(replica, Math.max(minComparisons, Math.round(2 * Math.log2(replica.peers.size + 1))))
}

/** If a peer that asks lacks items from this node's last repair, other nodes may still lack them too. */
export const onAsk = (replica: Replica, peer: Peer): void =>
  isAhead(replica.followUp.repaired, peer.have) ? compareSoon(replica, 1) : undefined

export const onTimer = (replica: Replica): void => {
  // One random peer in a cluster of up to 16 nodes, two in one of up to 64. With fewer, the repair would miss nodes.
  const fanout = Math.max(1, Math.floor(Math.log2(replica.peers.size) / 2))
  for (let asked = 0; asked < fanout; asked++) {
    // The reason is not `loss`: under load, a reply has items that were only in flight, and they prove no loss.
    Reports.ask(replica, choosePeer(replica), askIfDifferent, "other")
  }
  replica.followUp.comparisonsLeft -= 1
  if (replica.followUp.comparisonsLeft > 0) {
    startTimer(replica, { _tag: "follow-up" }, "next delay")
  }
}

/** Schedules at least this many comparisons of counts with random peers. */
const compareSoon = (replica: Replica, times: number): void => {
  replica.followUp.comparisonsLeft = Math.max(replica.followUp.comparisonsLeft, times)
  startTimer(replica, { _tag: "follow-up" }, "if idle")
}

/** The minimum number of times that a node compares counts with peers after it has received lost items. */
const minComparisons = 5
