/**
 * Merges a peer's state in place of items that the peer has dropped (see `Truncation`). Without it, a node that has
 * restarted, or was cut off for long, could never get those items. The shell's `StateTransfer` moves the state.
 */
import * as CatchUp from "./CatchUp.ts"
import { type Common, emit, learn, type Peer, warn } from "./Common.ts"
import * as Delivery from "./Delivery.ts"
import * as Logs from "./Logs.ts"
import { askIfDifferent } from "./Message.ts"
import type * as Push from "./Push.ts"
import * as Repair from "./Repair.ts"
import type { Of } from "./ReplicaEvent.ts"
import * as Reports from "./Reports.ts"
import * as Restarts from "./Restarts.ts"
import type * as Truncation from "./Truncation.ts"

type Replica = CatchUp.Replica & Push.Replica & Repair.Replica & Truncation.Replica

/** Fetches a snapshot if a peer has dropped items that this node lacks. On a slow link, it may have them by now. */
export const fetchIfBehind = (replica: Common, peer: Peer, dropped: Logs.Counts = []): void => {
  if (Logs.isBehind(replica.logs, dropped)) {
    emit(replica, { _tag: "FetchSnapshot", from: peer.id })
  }
}

/** Merges a snapshot that includes items which this node lacks, and continues each log after the snapshot's items. */
export const onFetched = (replica: Replica, { elements, from, includes, src }: Of<"Fetched">): void => {
  const { logs, own, peers, settings } = replica
  const peer = peers.get(src)
  if (peer === undefined || includes.some(([[node]]) => node >= settings.nodeIds.length)) {
    return warn(replica, `Dropped a snapshot of ${src}, which is from another cluster`)
  }
  if (from < (logs.all[logs.newest[peer.index] ?? -1]?.incarnation ?? -Infinity)) {
    // The snapshot is from an incarnation of the peer that has ended since, so it is ignored.
    return
  }
  const counts = includes.map(([name, count]) => [learn(replica, name), count] as const)
  Restarts.reopenIfClosed(replica)
  const ahead = counts.filter(([position, count]) => count > logs.all[position]!.count)
  if (ahead.length > 0 && !ahead.some(([position]) => own.includes(position))) {
    emit(replica, { _tag: "Merge", elements })
    ahead.forEach(([position, count]) => Delivery.skip(replica, position, count))
    CatchUp.endIfCaughtUp(replica)
    // The node asks again: the peer may have more items by now, and after a crash of all nodes, each has unique items.
    Reports.ask(replica, peer, askIfDifferent, "other")
    Repair.onNewItems(replica, "loss")
  }
}
