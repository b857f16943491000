/**
 * Delivers items to all nodes: pushes new ones along the topology, and repairs losses by comparing counts.
 *
 * **Confirmation.** A peer confirms items with any message that reports them. Usually no node waits for that, as repair
 * is enough. There are two exceptions, each with a timer:
 *
 * - The application waits until a peer has an item (`confirm`). The node asks one peer after another.
 * - A leaf of a star depends on its hub (`hub`). It asks the hub once. If there is no reply, it suspects the hub, and
 *   pushes everything that the hub has not reported to the next hub.
 *
 * A node also asks with its pushes once many of its items are unconfirmed, as a peer without items of its own is
 * silent.
 *
 * **Repair** (anti-entropy). A node compares its counts with those of a peer on three occasions:
 *
 * - The peer has reported items that do not arrive (the timer `gap`).
 * - No new items arrived for a while (`quiet`). The last items before the silence may have been lost.
 * - Lost items have been found (`repair`). Other nodes are likely to lack them as well.
 *
 * Many missing items are not sent at once, because they may still be in flight. They are offered, see `Offers`.
 */
import { Struct } from "effect"
import type { News } from "./Flush.ts"
import * as ReplicaLogs from "./ReplicaLogs.ts"
import { type Gossip, isReadable, type Run } from "./Gossip.ts"
import * as Offers from "./Offers.ts"
import {
  appendedCount,
  arm,
  collectorOf,
  emit,
  emitLog,
  isSettled,
  oneOf,
  type Peer,
  peersOf,
  type Replica,
  roleOf,
  someOf
} from "./Replica.ts"
import { ask, partsOf, rangesFrom, send, write } from "./Report.ts"
import { isAhead } from "./VersionVector.ts"

export const scheduleFlush = (replica: Replica, news: News): void => {
  const { relays, targets } = roleOf(replica)
  replica.armed.add("flush")
  emit(replica, { _tag: "Flush", as: relays && targets.length > 1 ? "hub" : "leaf", news })
}

/** Sends the items that are new since the last push to the targets that the topology names. */
export const push = (replica: Replica): void => {
  const { logs, own, peers, settings } = replica
  const { branches, isRedundant, relays, targets } = roleOf(replica)
  const before = pushedCounts(replica)
  for (const log of logs.all) {
    log.pushed = log.count
    if (peers.size === 0 && settings.hasSnapshots) {
      // There is no other node that could request them.
      ReplicaLogs.drop(log, log.count)
    }
  }
  /** The positions of the logs with new items that this node has to send. */
  const grown = [...logs.all.keys()].filter(
    (position) => logs.all[position]!.count > before[position]! && (relays || own.includes(position))
  )
  const isAsking =
    settings.wantsConfirmation || appendedCount(replica) - replica.confirmed >= settings.limits.unconfirmedRecords / 4
  const asked = isAsking && targets.length > 0 ? oneOf(replica, targets) : undefined
  if (branches !== undefined && grown.length > 0) {
    const parts = partsOf(replica, rangesFrom(replica, before, grown))
    parts.forEach((runs) => multicast(replica, targets, branches, runs, asked !== undefined && runs === parts.at(-1)))
    return watchHub(replica)
  }
  // If all targets receive a log directly from its node, its items are relayed to a few targets only, in case they were
  // lost.
  const isDirect = (position: number) => isRedundant?.(settings.nodeIds[logs.all[position]!.node]!) === true
  const spares = grown.some(isDirect) ? someOf(replica, targets, maxSpares) : []
  for (const target of grown.length > 0 ? targets : []) {
    const wanted = grown.filter(
      (position) => logs.newest[target.index] !== position && (!isDirect(position) || spares.includes(target))
    )
    const from = before.map((count, position) => Math.max(count, target.have[position] ?? 0))
    const parts = partsOf(replica, rangesFrom(replica, from, wanted))
    for (const runs of parts) {
      send(replica, target, { runs, ...(target === asked && runs === parts.at(-1) && { ask: "always" }) })
      watchHub(replica)
    }
  }
}

/**
 * Sends the same message to all targets, in two steps: to one node of each branch, which forwards it to the others. A
 * forwarded message counts as sent by this node.
 */
const multicast = (
  replica: Replica,
  targets: ReadonlyArray<Peer>,
  branches: number,
  runs: ReadonlyArray<Run>,
  isAsking: boolean
) => {
  const { id } = ReplicaLogs.currentView(replica.logs)
  const isInFull = replica.multicastView !== id
  const message = write(replica, { runs }, { isInFull, hasStable: true, hasSettled: true })
  replica.multicastView = id
  const share = Math.ceil(targets.length / branches)
  for (let first = 0; first < targets.length; first += share) {
    const branch = targets.slice(first, first + share)
    // A different node each time. If it is unreachable, its branch learns of the items from the next message, and asks.
    const to = oneOf(replica, branch)
    const forward = branch.flatMap(({ index }) => (index === to.index ? [] : [index]))
    const ask = isAsking && first === 0 ? ({ ask: "always" } as const) : {}
    emit(replica, { _tag: "Send", to: to.id, message: { ...message, forward, ...ask } })
  }
}

/** Forwards a multicast message to the nodes that it names. They have to request a run that this node cannot read. */
export const forward = (replica: Replica, { index: from }: Peer, message: Gossip): void => {
  if (message.forward !== undefined && message.from === undefined) {
    const runs = message.runs.filter(([, , items]) => items.every(isReadable))
    const forwarded = { ...Struct.omit(message, ["ask", "forward"]), runs, from }
    for (const node of message.forward) {
      emit(replica, { _tag: "Send", to: replica.settings.nodeIds[node]!, message: forwarded })
    }
  }
}

/** Expects the hub to report everything that this node has pushed so far, if this node is a leaf. */
const watchHub = (replica: Replica, timer: "anew" | "next" = "anew"): void => {
  if (replica.expected === undefined && roleOf(replica).replaceable) {
    replica.expected = { counts: pushedCounts(replica), isAsked: false }
    arm(replica, "hub", timer)
  }
}

/** Asks a hub that has not reported the expected items. If it has been asked already, suspects it. */
export const onHub = (replica: Replica): void => {
  const { expected } = replica
  const { replaceable, targets } = roleOf(replica)
  const hubLacks = (counts: ReplicaLogs.Counts) => replaceable && targets.every(({ have }) => isAhead(counts, have))
  replica.expected = undefined
  if (expected === undefined || !hubLacks(expected.counts)) {
    // More items may have been pushed in the meantime.
    if (hubLacks(pushedCounts(replica))) {
      watchHub(replica)
    }
  } else if (!expected.isAsked) {
    replica.expected = { ...expected, isAsked: true }
    askToConfirm(replica, oneOf(replica, targets.length > 0 ? targets : peersOf(replica)))
    arm(replica, "hub")
  } else {
    targets.filter(({ asked }) => asked !== undefined).forEach((hub) => suspect(replica, hub))
    push(replica)
    askToConfirm(replica, oneOf(replica, peersOf(replica)))
    watchHub(replica, "next")
  }
}

/**
 * Turns to the next hub, as topologies avoid suspected nodes. The next push repeats the items that the hub lacks. Long
 * items are offered instead: a hub on a slow link is suspected again and again.
 */
const suspect = (replica: Replica, hub: Peer): void => {
  hub.isSuspected = true
  const { targets } = roleOf(replica)
  if (Offers.shortPart(replica, hub.have).isAll) {
    for (const [position, log] of replica.logs.all.entries()) {
      log.pushed = Math.min(log.pushed, hub.have[position] ?? 0)
    }
  } else {
    targets.forEach((target) => send(replica, target, Offers.itemsOrOffer(replica, target)))
  }
  const next = targets.map(({ id }) => id)
  emitLog(replica, "Info", `${hub.id} is out of reach, went on to ${next.join(", ")}`)
}

const pushedCounts = ({ logs }: Replica): ReplicaLogs.Counts => logs.all.map(({ pushed }) => pushed)

/** Asks a peer for a confirmation while the application waits for one, if possible a peer that has been replying. */
export const onConfirm = (replica: Replica): void => {
  if (replica.awaited > replica.confirmed) {
    const replying = peersOf(replica).filter(({ asked }) => asked === undefined)
    askToConfirm(replica, oneOf(replica, replying.length > 0 ? replying : peersOf(replica)))
    arm(replica, "confirm", "next")
  }
}

/** Sends or offers a peer everything that it has not reported, and requests its report. */
const askToConfirm = (replica: Replica, peer: Peer): void => {
  peer.asked = "other"
  send(replica, peer, { ask: "always", ...Offers.itemsOrOffer(replica, peer) })
}

/**
 * Counts how many of this node's items a peer has. If the node has several logs, the items of a later log count only if
 * the peer has all items of the earlier logs.
 */
export const confirm = (replica: Replica, have: ReplicaLogs.Counts): void => {
  const { logs, own } = replica
  const firstGap = own.findIndex((position) => (have[position] ?? 0) < logs.all[position]!.count)
  const complete = firstGap < 0 ? own : own.slice(0, firstGap + 1)
  const count = complete.reduce((sum, position) => sum + (have[position] ?? 0), 0)
  if (count > replica.confirmed) {
    replica.confirmed = count
    emit(replica, { _tag: "Confirmed", count })
  }
}

/** Replies to a peer's request: sends the items that the peer lacks, and asks for the items that this replica lacks. */
export const answer = (replica: Replica, peer: Peer, request: Gossip): void => {
  const { logs, repaired } = replica
  // A peer that asks may not have received this replica's view.
  peer.sentView = undefined
  const fields: Partial<Gossip> = needsSnapshot(replica, peer)
    ? { answer: "snapshot" }
    : { ...Offers.itemsOrOffer(replica, peer), answer: "items" }
  const isLacking = fields.runs?.length !== 0 || fields.offer !== undefined
  // After an offer or a snapshot was announced, a request would only bring the same announcement again.
  const isAnnounced = request.offer !== undefined || request.answer === "snapshot"
  const isBehind = !isAnnounced && isAhead(peer.have, ReplicaLogs.counts(logs))
  if (isAhead(repaired, peer.have)) {
    // The peer lacks items from this node's last repair, so other nodes may lack them too.
    compareSoon(replica, 1)
  }
  if (request.ask === "always" || isLacking || isBehind) {
    send(replica, peer, { ...fields, ...(isBehind && { ask: "difference" }) })
  }
}

/** Whether the peer lacks items that this replica has dropped. */
export const needsSnapshot = ({ logs }: Replica, peer: Peer): boolean =>
  logs.all.some(({ start }, position) => (peer.have[position] ?? 0) < start)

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
  if (replica.now - replica.quietSince >= quietRestart) {
    replica.quietSince = replica.now
    arm(replica, "quiet")
  }
}

export const onQuiet = (replica: Replica): void => {
  ask(replica, isReportDue(replica) ? collectorOf(replica)! : choosePeer(replica), "difference", "loss")
  arm(replica, "quiet", "next")
}

/** Whether this node should report to the collector, because some items are not stable or a view is not settled. */
const isReportDue = (replica: Replica): boolean =>
  collectorOf(replica) !== undefined &&
  replica.now - replica.reportedAt >= reportAfter &&
  (!isSettled(replica) || replica.logs.all.some(({ items }) => items.length > 0))

/**
 * Chooses a random peer to compare counts with, if possible one that may lack items. Peers that have not replied to the
 * last request are avoided, as they may be out of reach.
 */
const choosePeer = (replica: Replica): Peer => {
  const present = ReplicaLogs.counts(replica.logs)
  const behind = peersOf(replica).filter(({ asked, have }) => asked === undefined && isAhead(present, have))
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

/** Milliseconds: under load new items arrive constantly, and it is enough to restart the timer now and then. */
const quietRestart = 500

/** Milliseconds after which a node reports to the collector, if it has not sent it anything since. */
const reportAfter = 6_000

/** The number of targets that receive redundant copies of items. */
const maxSpares = 4
