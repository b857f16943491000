/**
 * Keeps the items of a node's incarnations apart. A node that restarts without a disk does not know how many items it
 * had appended, so two different items could get the same number. Each start therefore opens a new log, which is named
 * by the time of the start, and closes the node's earlier logs. Peers accept messages of the newest incarnation only.
 */
import * as Incarnation from "../../shared/Incarnation.ts"
import * as CatchUp from "./CatchUp.ts"
import { ownLog, peerAt } from "./Common.ts"
import type { Gossip, LogName } from "./Gossip.ts"
import * as Logs from "./Logs.ts"
import * as Offers from "./Offers.ts"
import * as Progress from "./Progress.ts"
import * as Push from "./Push.ts"
import * as Reports from "./Reports.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends CatchUp.Replica, Push.Replica {}

/**
 * Adds the logs that a peer has named, and returns their positions. A newer log of a peer shows that the peer has
 * restarted and may have lost everything, so each mechanism forgets what it knew about that peer.
 */
export const learn = (replica: Replica, names: ReadonlyArray<LogName>): ReadonlyArray<Logs.Position> => {
  const { logs } = replica
  const positions = names.map((name) => {
    const [node] = name
    const newest = logs.newest[node]
    const position = Logs.positionOf(logs, name)
    if (node !== replica.self && newest !== undefined && newest !== logs.newest[node]) {
      const peer = peerAt(replica, node)!
      Progress.forget(peer)
      Reports.forget(replica, peer)
      Offers.forget(replica, peer)
      Settling.forget(replica, peer)
      CatchUp.forget(replica, peer)
    }
    return position
  })
  reopenIfClosed(replica)
  return positions
}

/**
 * A clock that was set back makes this node's new log look older than an earlier one. A node must never append to a log
 * that it knows to be closed, so it then opens another log, with an even greater incarnation.
 */
export const reopenIfClosed = (replica: Replica): void => {
  const { logs, own, peers, self } = replica
  const current = ownLog(replica)
  const newest = logs.all[logs.newest[self]!]!
  if (newest !== current) {
    own.push(Logs.positionOf(logs, [self, Incarnation.above(current.incarnation, newest.incarnation)]))
    peers.forEach((peer) => CatchUp.forget(replica, peer))
    // The other nodes have ignored all items of this node's old log, so those items are pushed again.
    Push.repeat(replica, current)
  }
}

/**
 * Replies to a request from an earlier incarnation of a peer. Usually the peer sent it before it restarted, and a reply
 * does no harm. But if the peer's clock was set back, the reply shows the peer that it has to open another log.
 */
export const onEarlierIncarnation = (replica: Reports.Replica, peer: Progress.Peer, { ask }: Gossip): void => {
  if (ask !== undefined) {
    Reports.sendViewAgain(replica, peer)
    Reports.send(replica, peer)
  }
}
