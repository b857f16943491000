/**
 * Merges a peer's state in place of items that the peer has dropped (see `Truncation`). Without it, a node that has
 * restarted, or was cut off for long, could never get those items. The shell's `StateTransfer` moves the state.
 */
import { type Common, emit, warn } from "./Common.ts"
import * as Delivery from "./Delivery.ts"
import * as Logs from "./Logs.ts"
import { askIfDifferent } from "./Message.ts"
import type { Peer } from "./Progress.ts"
import type { Of } from "./ReplicaEvent.ts"
import * as Reports from "./Reports.ts"
import * as Restarts from "./Restarts.ts"

/** Fetches a snapshot if a peer has dropped items that this node lacks. On a slow link, it may have them by now. */
export const fetchIfBehind = (replica: Common, peer: Peer, dropped: Logs.Counts = []): void => {
  if (Logs.isBehind(replica.logs, dropped)) {
    emit(replica, { _tag: "FetchSnapshot", from: peer.id })
  }
}

/** Merges a snapshot if it has items that this node lacks, and returns whether it did. Each log continues after it. */
export const merge = (replica: Restarts.Replica, { elements, from, includes, src }: Of<"Fetched">): boolean => {
  const { logs, own, peers, settings } = replica
  const peer = peers.get(src)
  const names = includes.map(([name]) => name)
  if (peer === undefined || names.some(([node]) => node >= settings.nodeIds.length)) {
    warn(replica, `Dropped a snapshot of ${src}, which is from another cluster`)
    return false
  }
  if (from < (logs.all[logs.newest[peer.index] ?? -1]?.incarnation ?? -Infinity)) {
    // The snapshot is from an incarnation of the peer that has ended since, so it is ignored.
    return false
  }
  const counts = Restarts.learn(replica, names).map((position, index) => [position, includes[index]![1]] as const)
  const ahead = counts.filter(([position, count]) => count > logs.all[position]!.count)
  if (ahead.length === 0 || ahead.some(([position]) => own.includes(position))) {
    return false
  }
  emit(replica, { _tag: "Merge", elements })
  ahead.forEach(([position, count]) => Delivery.skip(replica, position, count))
  // The node asks again: the peer may have more items by now, and after a crash of all nodes, each has unique items.
  Reports.ask(replica, peer, askIfDifferent, "other")
  return true
}
