/**
 * Drops items from memory, without which a node's memory would grow with every item. An item is dropped once it is
 * _stable_, which means that all nodes have it, or once its log is too long. `Snapshots` helps a peer that lacks it.
 *
 * After Wuu and Bernstein, "Efficient Solutions to the Replicated Log and Dictionary Problems" (1984).
 */
import { type Common, peersOf, reportedCount, roleOf } from "./Common.ts"
import * as Logs from "./Logs.ts"
import type { Peer, Report } from "./Progress.ts"

export interface Replica extends Common {
  readonly truncation: {
    /** The time at which this node last dropped stable items. */
    truncatedAt: number
    /** The time at which a peer last fetched items or a snapshot from this node, and the last snapshot's length. */
    servedAt: number
    snapshotCharacters: number
  }
}

export const make = ({ now }: Common): Replica["truncation"] => ({
  truncatedAt: now,
  servedAt: -Infinity,
  snapshotCharacters: 0
})

/** Raises this replica's stable counts to those that a peer has reported, and truncates the logs if that is due. */
export const onReport = (replica: Replica, { stable }: Report): void => {
  const { logs, now, settings, truncation } = replica
  for (const log of logs.all) {
    const count = stable?.[log.position] ?? 0
    // A higher count is ignored: this node has then lost items in a restart, and the count predates that restart.
    if (count <= log.count) {
      log.stable = Math.max(log.stable, count)
    }
  }
  if (settings.hasSnapshots && now - truncation.truncatedAt >= settings.millis.truncateEvery) {
    truncation.truncatedAt = now
    truncate(logs, peersOf(replica))
  }
}

/**
 * Drops the stable items, and then finds the newly stable items. Those are kept until the next truncation, as a request
 * for them may still be in flight.
 */
const truncate = (logs: Logs.Logs, peers: ReadonlyArray<Peer>): void => {
  const haveAllReported = peers.every(({ view }) => view !== undefined)
  for (const log of logs.all) {
    Logs.drop(log, log.stable)
    if (haveAllReported) {
      log.stable = Math.max(log.stable, Math.min(log.count, ...peers.map(({ have }) => have[log.position] ?? 0)))
    }
  }
}

/**
 * Drops the older half of a log that has become too long, although a peer may lack these items. That peer will receive
 * a snapshot, so a node that is down for long does not fill the memory of the others.
 *
 * A peer that is catching up still needs the items that were appended meanwhile. If they were dropped, the peer would
 * have to fetch another snapshot. So the log may then exceed its limit by the length of the snapshot. That is enough if
 * the transfer is faster than the log grows.
 */
export const limit = ({ now, settings: { hasSnapshots, limits }, truncation }: Replica, log: Logs.Log): void => {
  const isServing = now - truncation.servedAt < limits.snapshotMillis
  if (hasSnapshots && !isServing && limits.markIfReached("retainedItems", log.count - log.start - 1)) {
    Logs.drop(log, log.count - Math.floor(limits.retainedItems / 2))
  }
  const allowance = isServing ? truncation.snapshotCharacters : 0
  if (hasSnapshots && limits.markIfReached("retainedCharacters", log.characters - allowance)) {
    Logs.shorten(log, limits.retainedCharacters / 2)
  }
}

/** The maximum number of items of one log that a peer is sent to catch up. Only `earlySnapshots` sets a maximum. */
const sizes = { repairedItems: Infinity }

/** Drops old items if a peer lacks more than `repairedItems`, so it gets a snapshot. Items to relay are kept. */
export const limitRepair = (replica: Common, peer: Peer): void => {
  const { hasSnapshots, limits } = replica.settings
  const { repairedItems } = limits.including(sizes)
  for (const log of hasSnapshots && repairedItems < Infinity ? replica.logs.all : []) {
    const first = (roleOf(replica).relays ? log.pushed : reportedCount(replica, log.position)) - repairedItems
    if ((peer.have[log.position] ?? 0) < first) {
      Logs.drop(log, first)
    }
  }
}

/** Notes that a peer is catching up from this node: with items, or with a snapshot of this many characters. */
export const onServed = ({ now, truncation }: Replica, characters: number = truncation.snapshotCharacters): void => {
  truncation.servedAt = now
  truncation.snapshotCharacters = characters
}

/** Whether a peer lacks items that this replica has already dropped, so that only a snapshot can help it. */
export const needsSnapshot = ({ logs }: Common, peer: Peer): boolean =>
  logs.all.some(({ position, start }) => (peer.have[position] ?? 0) < start)
