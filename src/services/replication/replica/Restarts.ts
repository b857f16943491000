/**
 * Keeps the items of a node's incarnations apart. A node that restarts without a disk does not know how many items it
 * had appended, so two different items could get the same number. Each start therefore opens a new log, which is named
 * by the time of the start, and closes the node's earlier logs. Peers accept messages of the newest incarnation only.
 *
 * That leaves one case for this file: a clock that was set back makes the new log look older than an earlier one.
 */
import * as Incarnation from "../../shared/Incarnation.ts"
import { type Common, learn, ownLog, type Peer } from "./Common.ts"
import type { Gossip } from "./Gossip.ts"
import * as Push from "./Push.ts"
import * as Reports from "./Reports.ts"

/**
 * Opens another log, with an even greater incarnation, if this node has an earlier log with a greater one. This check
 * follows every list of logs, even in a message that is then ignored: a node must never append to a log that it knows
 * to be closed.
 */
export const reopenIfClosed = (replica: Push.Replica): void => {
  const { logs, own, peers, self } = replica
  const current = ownLog(replica)
  const newest = logs.all[logs.newest[self]!]!
  if (newest !== current) {
    own.push(learn(replica, [self, Incarnation.above(current.incarnation, newest.incarnation)]))
    // The other nodes have ignored all items of this node's old log, so those items are pushed again.
    current.pushed = 0
    peers.forEach((peer) => (peer.firstReport = undefined))
    Push.schedule(replica, "own")
  }
}

/**
 * Replies to a request from an earlier incarnation of a peer. Usually the peer sent it before it restarted, and a reply
 * does no harm. But if the peer's clock was set back, the reply shows the peer that it has to open another log.
 */
export const onEarlierIncarnation = (replica: Reports.Replica, peer: Peer, { ask }: Gossip): void => {
  if (ask !== undefined) {
    Reports.sendViewAgain(replica, peer)
    Reports.send(replica, peer)
  }
}

/** How many earlier incarnations of this node are known. */
export const count = ({ logs, own, self }: Common): number =>
  logs.all.filter(({ node, position }) => node === self && !own.includes(position)).length

/** The lowest incarnation among all logs that this replica knows, which dates the start of the cluster. */
export const since = ({ logs }: Common): Incarnation.Incarnation =>
  logs.all.reduce((earliest, { incarnation }) => Math.min(earliest, incarnation), Infinity)
