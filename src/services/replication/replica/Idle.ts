/**
 * Chooses the peers with which an idle node compares its counts. One random peer at a time is enough while all nodes
 * are up. If many are down, it could take long to find those that a partition has just given back.
 *
 * A peer with equal counts does not reply, so silence alone reveals no fault. The collector (see `collectorOf`)
 * therefore must reply, and so must the peers that it asks because they lag. Once the collector has a node's items, it
 * sees to their repair. A node that waits in vain for a reply does that itself, and asks many peers at once.
 */
import * as Collector from "./Collector.ts"
import { collectorOf, type Common, oneOf, peersLacking, peersOf, someOf } from "./Common.ts"
import * as Logs from "./Logs.ts"
import { askAlways, askIfDifferent } from "./Message.ts"
import type { Peer } from "./Progress.ts"
import * as Reports from "./Reports.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends Reports.Replica {
  /** Whether the last comparison was with the collector alone, and no new item has come since. */
  readonly idle: { hasAskedCollector: boolean }
}

export const make = (): Replica["idle"] => ({ hasAskedCollector: false })

export const compare = (replica: Replica): void => {
  const collector = collectorOf(replica)
  const lagging = peersLacking(replica, Logs.counts(replica.logs))
  const isWaiting = Settling.isAwaited(replica)
  const ask = (peer: Peer, mustReply: boolean) =>
    Reports.ask(replica, peer, mustReply || isWaiting ? askAlways : askIfDifferent, "loss")
  const { hasAskedCollector } = replica.idle
  replica.idle.hasAskedCollector = false

  if (collector?.owesReply === true || lagging.some(({ owesReply }) => owesReply)) {
    // Nodes are down or cut off. The random peer is for items that this node lacks without knowing it.
    const mustReply = new Set([...someOf(replica, lagging, maxLagging), ...(collector ? [collector] : [])])
    new Set([choosePeer(replica), ...mustReply]).forEach((peer) => ask(peer, mustReply.has(peer)))
  } else if (collector === undefined && lagging.length > 0) {
    // This node is the collector.
    ask(oneOf(replica, lagging), true)
  } else if (collector !== undefined && (lagging.includes(collector) || Collector.isToAsk(replica))) {
    replica.idle.hasAskedCollector = true
    ask(collector, true)
  } else if (!hasAskedCollector || isWaiting) {
    // The collector's reply takes the place of one comparison, so it adds nothing to the cost of an idle cluster.
    ask(choosePeer(replica), false)
  }
}

export const onNewItems = ({ idle }: Replica): void => void (idle.hasAskedCollector = false)

/** Bounds the messages of an idle node. If only a third of the peers are up, this many almost always include one. */
const maxLagging = 8

/**
 * Chooses a random peer, if possible one that may lack items and has no request open. Otherwise it at least avoids the
 * peers that owe a reply, as they may be out of reach.
 */
export const choosePeer = (replica: Common): Peer => {
  const all = peersOf(replica)
  const behind = all.filter(({ asked, have }) => asked === undefined && Logs.isAhead(replica.logs, have))
  const responsive = all.filter(({ owesReply }) => !owesReply)
  return oneOf(replica, behind.length > 0 ? behind : responsive.length > 0 ? responsive : all)
}
