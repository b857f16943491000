/**
 * Repairs losses (anti-entropy). It guarantees that every item of a live node reaches every node once the network
 * heals, whichever messages were lost. A node compares its counts with those of a peer on four occasions:
 *
 * - The peer has reported items that do not arrive (the timer `gap`, one for each peer).
 * - No new items arrived for a while (`quiet`). The last items before the silence may have been lost.
 * - A peer has not reported items that are a whole period old (`period`). Unlike `quiet`, this also happens under load.
 * - Lost items have been found (`repair`). Other nodes are likely to lack them as well.
 *
 * Many missing items are not sent at once, because they may still be in flight. They are offered, see `Offers`.
 */
import { isAhead } from "../VersionVector.ts"
import { collectorOf, oneOf, ownLog, type Peer, peersOf, type Reason, roleOf, someOf, startTimer } from "./Common.ts"
import * as Logs from "./Logs.ts"
import { askAlways, askIfDifferent, type Of, type Part } from "./Message.ts"
import * as Offers from "./Offers.ts"
import { nameOf, type Scheduled } from "./ReplicaEvent.ts"
import * as Reports from "./Reports.ts"
import { isSettled } from "./Settling.ts"
import { needsSnapshot } from "./Truncation.ts"

export interface Replica extends Reports.Replica {
  readonly repair: {
    /** The time at which the timer `quiet` was last restarted. */
    quietSince: number
    /** This node's counts when the timer `period` was last started. Peers should have reported them when it fires. */
    due: Logs.Counts
    /** This node's counts when it last received lost items, and how many comparisons with peers are still to follow. */
    repaired: Logs.Counts
    comparisonsLeft: number
  }
}

export const make = (): Replica["repair"] => ({ quietSince: -Infinity, due: [], repaired: [], comparisonsLeft: 0 })

/** Replies to a peer's request: sends the items that the peer lacks, and asks for the items that this replica lacks. */
export const onAsk = (replica: Replica, peer: Peer, { isAnnounced = false, when }: Of<"Ask">): void => {
  const { logs, repair } = replica
  // A peer that asks may have missed this replica's list of logs (its view), so the reply sends that list in full.
  peer.sentView = undefined
  if (isAhead(repair.repaired, peer.have)) {
    // The peer lacks items from this node's last repair, so other nodes may lack them too.
    compareSoon(replica, 1)
  }
  // If the peer has just announced an offer or a snapshot, asking it again would only repeat that announcement.
  const ask = !isAnnounced && Logs.isBehind(logs, peer.have) ? [askIfDifferent] : []
  if (needsSnapshot(replica, peer)) {
    return Reports.send(replica, peer, [], [{ _tag: "Answer", dropped: logs.all.map(({ start }) => start) }, ...ask])
  }
  const { parts, runs } = Offers.itemsOrOffer(replica, peer)
  if (when === "always" || runs.length > 0 || parts.length > 0 || ask.length > 0) {
    Reports.send(replica, peer, runs, [{ _tag: "Answer" }, ...parts, ...ask])
  }
}

/** Whether the items of a message were lost, which is so if the message answers a request that followed a loss. */
export const reasonFor = ({ asked }: Peer, parts: ReadonlyArray<Part>): Reason =>
  asked === "loss" && parts.some(({ _tag }) => _tag === "Answer") ? "loss" : "other"

/** Called when new items arrive. If they were lost, other nodes probably lack them too, so more comparisons follow. */
export const onNewItems = (replica: Replica, reason: Reason): void => {
  if (reason === "loss") {
    replica.repair.repaired = Logs.counts(replica.logs)
    compareSoon(replica, Math.max(minComparisons, Math.round(2 * Math.log2(replica.peers.size + 1))))
  }
  compareWhenQuiet(replica)
}

/**
 * Chooses a random peer to compare counts with, if possible a peer that may lack items. Peers that have not replied to
 * the last request are avoided, as they may be out of reach.
 */
const choosePeer = (replica: Replica): Peer => {
  const behind = peersOf(replica).filter(({ asked, have }) => asked === undefined && Logs.isAhead(replica.logs, have))
  return oneOf(replica, behind.length > 0 ? behind : peersOf(replica))
}

// The timer `gap`

const gapOf = ({ index }: Peer): Scheduled => ({ _tag: "gap", peer: index })

/** Starts to wait for the items that a peer has reported and this node lacks. They may still be in flight. */
export const watchGap = (replica: Replica, peer: Peer): void =>
  Logs.isBehind(replica.logs, peer.have) ? startTimer(replica, gapOf(peer), "if idle") : undefined

/** Asks for a peer's view. One of the two nodes has restarted unnoticed, or the message with the view was lost. */
export const onUnknownView = (replica: Replica, peer: Peer): void => {
  Reports.sendViewAgain(replica, peer)
  if (peer.asked === undefined || !replica.timers.has(nameOf(gapOf(peer)))) {
    Reports.ask(replica, peer, askIfDifferent, "other")
    startTimer(replica, gapOf(peer), "if idle")
  }
}

/** Requests the items or the view that a peer has reported, if they still have not arrived. */
export const onGapTimer = (replica: Replica, peer: Peer): void => {
  const lacksItems = Logs.isBehind(replica.logs, peer.have)
  if (lacksItems || peer.view === undefined) {
    Reports.ask(replica, peer, lacksItems ? askIfDifferent : askAlways, lacksItems ? "loss" : "other")
    startTimer(replica, gapOf(peer), "next delay")
  }
}

// The timer `quiet`

/**
 * Restarts the timer, at the start and for every new item. After a while without new items, this node compares its
 * counts with a peer, and then does so regularly. Under load that never happens, so this function also sends the
 * collector (see `collectorOf`) its report when that is due.
 */
export const compareWhenQuiet = (replica: Replica): void => {
  if (isReportDue(replica)) {
    Reports.send(replica, collectorOf(replica)!)
  }
  if (replica.now - replica.repair.quietSince >= replica.settings.millis.restartQuietEvery) {
    replica.repair.quietSince = replica.now
    startTimer(replica, { _tag: "quiet" }, "restart")
  }
}

export const onQuietTimer = (replica: Replica): void => {
  // While the application waits for the view to settle, the node keeps asking the collector, which sees all views.
  const isWaiting = replica.settings.pushesViews === true && !isSettled(replica)
  const collector = collectorOf(replica)
  const prefersCollector = isReportDue(replica) || (isWaiting && collector?.asked === undefined)
  const peer = prefersCollector && collector ? collector : choosePeer(replica)
  Reports.ask(replica, peer, isWaiting ? askAlways : askIfDifferent, "loss")
  startTimer(replica, { _tag: "quiet" }, isWaiting ? "restart" : "next delay")
}

/** Whether to send the first node (the collector) a report, because items are still kept or the view is unsettled. */
const isReportDue = (replica: Replica): boolean =>
  collectorOf(replica) !== undefined &&
  replica.now - replica.reports.collectedAt >= replica.settings.millis.reportAfter &&
  (!isSettled(replica) || replica.logs.all.some(({ items }) => items.length > 0))

// The timer `period`

/** Starts the timer if it is not running and there are new items. So an idle node has no such timer. */
export const startPeriod = (replica: Replica): void => {
  const { logs, peers, repair, timers } = replica
  if (!timers.has("period") && peers.size > 0 && Logs.isAhead(logs, repair.due)) {
    repair.due = Logs.counts(logs)
    startTimer(replica, { _tag: "period" }, "restart")
  }
}

/**
 * Sends this node's counts to some peers that may lack items of the last period, so they ask for those. A node watches
 * its targets, and the collector watches all nodes. A lagging target may be down, so other nodes get reports too.
 */
export const onPeriodTimer = (replica: Replica): void => {
  const { logs, peers, repair } = replica
  const lags = ({ have }: Peer) =>
    repair.due.some((count, log) => count > Math.max(have[log] ?? 0, logs.all[log]!.stable))
  const own = ownLog(replica)
  const { relays, targets } = roleOf(replica)
  // If this node has pushed straight to all peers in this period, they already have its counts.
  const hasReported = !relays && targets.length === peers.size && own.pushed > (repair.due[own.position] ?? 0)
  const watched = collectorOf(replica) === undefined ? peersOf(replica) : targets
  if (!hasReported && watched.some(lags)) {
    // One live peer is enough, because a peer that finds a loss spreads the repair. Small clusters need more reports,
    // as a random peer is more likely to be the one that is down.
    const reports = Math.ceil(16 / peers.size)
    someOf(replica, peersOf(replica).filter(lags), reports).forEach((peer) => Reports.send(replica, peer))
  }
}

// The timer `repair`

/** Schedules at least this many comparisons of counts with random peers. */
const compareSoon = (replica: Replica, times: number): void => {
  replica.repair.comparisonsLeft = Math.max(replica.repair.comparisonsLeft, times)
  startTimer(replica, { _tag: "repair" }, "if idle")
}

export const onRepairTimer = (replica: Replica): void => {
  // One random peer in a cluster of up to 16 nodes, two in one of up to 64. With fewer, the repair would miss nodes.
  const fanout = Math.max(1, Math.floor(Math.log2(replica.peers.size) / 2))
  for (let asked = 0; asked < fanout; asked++) {
    // The reason is not `loss`: under load, a reply has items that were only in flight, and they prove no loss.
    Reports.ask(replica, choosePeer(replica), askIfDifferent, "other")
  }
  replica.repair.comparisonsLeft -= 1
  if (replica.repair.comparisonsLeft > 0) {
    startTimer(replica, { _tag: "repair" }, "next delay")
  }
}

/** The minimum number of times that a node compares counts with peers after it has received lost items. */
const minComparisons = 5
