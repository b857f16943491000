/**
 * Repairs losses (anti-entropy). A node compares its counts with those of a peer on four occasions:
 *
 * - The peer has reported items that do not arrive (the timer `gap`).
 * - No new items arrived for a while (`quiet`). The last items before the silence may have been lost.
 * - A peer has not reported items that are a whole period old (`period`). Unlike `quiet`, this also happens under load.
 * - Lost items have been found (`repair`). Other nodes are likely to lack them as well.
 *
 * Many missing items are not sent at once, because they may still be in flight. They are offered, see `Offers`.
 */
import * as Offers from "./Offers.ts"
import {
  arm,
  collectorOf,
  isSettled,
  oneOf,
  ownLog,
  type Peer,
  peersOf,
  type Replica,
  roleOf,
  someOf
} from "./Replica.ts"
import * as ReplicaLogs from "./ReplicaLogs.ts"
import { ask, type Content, type Received, send } from "./Report.ts"
import { isAhead } from "./VersionVector.ts"

/** Replies to a peer's request: sends the items that the peer lacks, and asks for the items that this replica lacks. */
export const answer = (replica: Replica, peer: Peer, request: Received): void => {
  const { logs, repaired } = replica
  // A peer that asks may not have received this replica's view.
  peer.sentView = undefined
  const content: Content = needsSnapshot(replica, peer)
    ? { answer: "snapshot" }
    : { ...Offers.itemsOrOffer(replica, peer), answer: "items" }
  const isLacking = content.runs?.length !== 0 || content.offer !== undefined
  // After an offer or a snapshot was announced, a request would only cause the same announcement again.
  const isAnnounced = request.offer !== undefined || request.answer === "snapshot"
  const isBehind = !isAnnounced && isAhead(peer.have, ReplicaLogs.counts(logs))
  if (isAhead(repaired, peer.have)) {
    // The peer lacks items from this node's last repair, so other nodes may lack them too.
    compareSoon(replica, 1)
  }
  if (request.ask === "always" || isLacking || isBehind) {
    send(replica, peer, { ...content, ...(isBehind && { ask: "difference" }) })
  }
}

/** Whether the peer lacks items that this replica has dropped. */
export const needsSnapshot = ({ logs }: Replica, peer: Peer): boolean =>
  logs.all.some(({ position, start }) => (peer.have[position] ?? 0) < start)

/** Requests items or a view that the peer has referred to and that have not arrived. Asks again if that is lost. */
export const onGap = (replica: Replica, peer: Peer): void => {
  const lacksItems = isAhead(peer.have, ReplicaLogs.counts(replica.logs))
  if (lacksItems || peer.view === undefined) {
    ask(replica, peer, lacksItems ? "difference" : "always", lacksItems ? "loss" : "other")
    arm(replica, `gap ${peer.index}`, "next")
  }
}

/**
 * Called at the start and for every new item. After a while without new items, this node compares its counts with a
 * peer, and then does so regularly. Under load that never happens, so this function also sends the reports that the
 * collector needs.
 */
export const compareWhenQuiet = (replica: Replica): void => {
  if (isReportDue(replica)) {
    send(replica, collectorOf(replica)!, {})
  }
  if (replica.now - replica.quietSince >= replica.settings.millis.restartQuietEvery) {
    replica.quietSince = replica.now
    arm(replica, "quiet")
  }
}

export const onQuiet = (replica: Replica): void => {
  ask(replica, isReportDue(replica) ? collectorOf(replica)! : choosePeer(replica), "difference", "loss")
  arm(replica, "quiet", "next")
}

/** Starts the next period once the last one is over and there are new items, so an idle node has no such timer. */
export const startPeriod = (replica: Replica): void => {
  const { armed, due, logs, peers } = replica
  if (!armed.has("period") && peers.size > 0 && isAhead(ReplicaLogs.counts(logs), due)) {
    replica.due = ReplicaLogs.counts(logs)
    arm(replica, "period")
  }
}

/**
 * Reports to some peers that may lack items of the last period, so they ask for them. A node watches its targets, and
 * the collector all nodes. A target that lags may be down, so the reports also go to the nodes behind it.
 */
export const onPeriod = (replica: Replica): void => {
  const { due, logs } = replica
  const lags = ({ have }: Peer) => due.some((count, log) => count > Math.max(have[log] ?? 0, logs.all[log]!.stable))
  const own = ownLog(replica)
  const { relays, targets } = roleOf(replica)
  // A push straight to all peers is as good as a report.
  const hasReported = !relays && targets.length === replica.peers.size && own.pushed > (due[own.position] ?? 0)
  const watched = collectorOf(replica) === undefined ? peersOf(replica) : targets
  if (!hasReported && watched.some(lags)) {
    someOf(replica, peersOf(replica).filter(lags), reportsPerPeriod(replica)).forEach((peer) => send(replica, peer, {}))
  }
}

/** Whether this node should report to the collector, because some items are not stable or a view is not settled. */
const isReportDue = (replica: Replica): boolean =>
  collectorOf(replica) !== undefined &&
  replica.now - replica.reportedAt >= replica.settings.millis.reportAfter &&
  (!isSettled(replica) || replica.logs.all.some(({ items }) => items.length > 0))

/**
 * Chooses a random peer to compare counts with, if possible one that may lack items. Peers that have not replied to the
 * last request are avoided, as they may be out of reach.
 */
const choosePeer = (replica: Replica): Peer => {
  const current = ReplicaLogs.counts(replica.logs)
  const behind = peersOf(replica).filter(({ asked, have }) => asked === undefined && isAhead(current, have))
  return oneOf(replica, behind.length > 0 ? behind : peersOf(replica))
}

/** Called when lost items arrive. Other nodes probably lack them too, so counts are soon compared with some peers. */
export const spreadRepair = (replica: Replica): void => {
  replica.repaired = ReplicaLogs.counts(replica.logs)
  compareSoon(replica, Math.max(minComparisons, Math.round(2 * Math.log2(replica.peers.size + 1))))
  compareWhenQuiet(replica)
}

/** Compares counts soon, this many times. */
const compareSoon = (replica: Replica, times: number) => {
  replica.comparisonsLeft = Math.max(replica.comparisonsLeft, times)
  arm(replica, "repair", "if idle")
}

export const onRepair = (replica: Replica): void => {
  // One random peer in a cluster of up to 16 nodes, two in one of up to 64. With fewer, the repair would not reach some
  // nodes.
  const fanout = Math.max(1, Math.floor(Math.log2(replica.peers.size) / 2))
  for (let asked = 0; asked < fanout; asked++) {
    // Not as a `loss`: under load, the reply has items that are just in flight. They must not cause more comparisons.
    ask(replica, choosePeer(replica), "difference", "other")
  }
  replica.comparisonsLeft -= 1
  if (replica.comparisonsLeft > 0) {
    arm(replica, "repair", "next")
  }
}

/** The minimum number of comparisons after a repair. */
const minComparisons = 5

/**
 * One report to a live peer is enough, because a peer that finds a loss spreads the repair. The smaller the cluster,
 * the likelier a random peer is the one that is down.
 */
const reportsPerPeriod = ({ peers }: Replica): number => Math.ceil(16 / peers.size)
