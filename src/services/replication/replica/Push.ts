/**
 * Pushes new items along the topology when the timer `flush` fires. Each item is pushed once, and `Repair` finds those
 * that are lost. Without pushes every item would still arrive, but after seconds instead of one delay of the network.
 */
import { Struct } from "effect"
import type { News } from "../Flush.ts"
import * as Collector from "./Collector.ts"
import { type Common, emit, oneOf, type Role, roleOf, someOf } from "./Common.ts"
import * as Confirmation from "./Confirmation.ts"
import { type Gossip, isReadable } from "./Gossip.ts"
import * as Logs from "./Logs.ts"
import { abbreviates, askAlways, batchesOf } from "./Message.ts"
import type { Peer } from "./Progress.ts"
import * as Reports from "./Reports.ts"

export interface Replica extends Confirmation.Replica {
  /** The id of this replica's view (its list of logs) at the last flush. */
  flushedView: Logs.ViewId | undefined
}

type Ranges = ReadonlyArray<Logs.Range>

/** Starts the timer `flush`. Its delay comes from the flush policy, and may be zero. */
export const schedule = (replica: Replica, news: News, { relays, targets }: Role = roleOf(replica)): void => {
  replica.timers.set("flush", { _tag: "flush" })
  emit(replica, { _tag: "Flush", as: relays && targets.length > 1 ? "hub" : "leaf", news })
}

/** Schedules a push of a peer's new items, if this node relays them. */
export const onNewItems = (replica: Replica): void => {
  const role = roleOf(replica)
  return role.relays ? schedule(replica, "heard", role) : undefined
}

/** Pushes the new items, and returns whether it sent any. */
export const onTimer = (replica: Replica): boolean => {
  replica.flushedView = Logs.currentView(replica.logs).id
  return push(replica)
}

/** Whether the view has changed since the last flush, so that peers may not know it yet. */
export const hasNewView = ({ flushedView, logs, peers }: Replica): boolean =>
  peers.size > 0 && flushedView !== Logs.currentView(logs).id

/** Makes the next push repeat all items after these counts. */
export const rewind = ({ logs }: Replica, counts: Logs.Counts): void =>
  logs.all.forEach((log) => (log.pushed = Math.min(log.pushed, counts[log.position] ?? 0)))

/** Makes the next push, which it schedules, repeat all items of one of this node's logs. */
export const repeat = (replica: Replica, log: Logs.Log): void => {
  log.pushed = 0
  schedule(replica, "own")
}

/** The items from a journal are not pushed again: `Repair` finds those that a peer lacks. */
export const onRecovered = ({ logs }: Replica): void => logs.all.forEach((log) => (log.pushed = log.count))

/** Sends the items that are new since the last push to the targets of the topology. Returns whether it sent any. */
export const push = (replica: Replica): boolean => {
  const role = roleOf(replica)
  const fresh = takeFresh(replica, role)
  const asked = Confirmation.chooseTarget(replica, role.targets)
  const before = replica.actions.length
  if (fresh.length > 0 && role.branches === undefined) {
    sendToEach(replica, role, fresh, asked)
  } else if (fresh.length > 0) {
    multicast(replica, role, fresh, asked !== undefined)
  }
  return replica.actions.length > before
}

/** Marks all items as pushed. Returns the new items that this node has to send: all if it relays, or else its own. */
const takeFresh = ({ logs, own, peers, settings }: Replica, { relays }: Role): Ranges => {
  const fresh: Array<Logs.Range> = []
  for (const log of logs.all) {
    if (log.count > log.pushed && (relays || own.includes(log.position))) {
      fresh.push([log.position, log.pushed, log.count])
    }
    log.pushed = log.count
    if (peers.size === 0 && settings.hasSnapshots) {
      // The items are dropped at once, because there is no other node that could request them.
      Logs.drop(log, log.count)
    }
  }
  return fresh
}

/** Sends each target the new items that it has not reported having, except for the items of the target's own log. */
const sendToEach = (replica: Replica, role: Role, fresh: Ranges, asked: Peer | undefined): void => {
  const { logs, settings } = replica
  // If all targets receive a log directly from its writer, only a few get it relayed too, in case of a loss.
  const needed = fresh.filter(([position]) => role.isRedundant?.(settings.nodeIds[logs.all[position]!.node]!) !== true)
  const spares = needed.length < fresh.length ? someOf(replica, role.targets, maxSpares) : []
  // Relays need each other's counts. Other nodes report them to one target per push, and `Repair` finds further losses.
  const isBrief = !role.relays && settings.awaitsSettling !== true && abbreviates(replica)
  const informed = isBrief ? (asked ?? Collector.toInform(replica) ?? oneOf(replica, role.targets)) : undefined
  for (const target of role.targets) {
    const lacking = (spares.includes(target) ? fresh : needed)
      .filter(([position]) => position !== logs.newest[target.index])
      .map(([position, first, end]): Logs.Range => [position, Math.max(first, target.have[position] ?? 0), end])
    const batches = batchesOf(replica, lacking)
    for (const runs of batches) {
      if (isBrief && target !== informed) {
        Reports.sendBriefly(replica, target, runs)
      } else {
        Reports.send(replica, target, runs, target === asked && runs === batches.at(-1) ? [askAlways] : [])
      }
    }
  }
}

/** The number of targets to which a node relays items that they should already have received directly. */
const maxSpares = 4

/** Sends all targets the same messages, in two steps: to one node of each branch, which forwards them to the others. */
const multicast = (replica: Replica, { branches = 1, targets }: Role, fresh: Ranges, asks: boolean): void => {
  const share = Math.ceil(targets.length / branches)
  const batches = batchesOf(replica, fresh)
  for (const runs of batches) {
    const message = Reports.forMulticast(replica, runs)
    for (let first = 0; first < targets.length; first += share) {
      const branch = targets.slice(first, first + share)
      // A different forwarder each time. If it is unreachable, its branch sees the gap in the next message, and asks.
      const to = oneOf(replica, branch)
      const forward = branch.flatMap(({ index }) => (index === to.index ? [] : [index]))
      const ask = asks && first === 0 && runs === batches.at(-1) ? ({ ask: "always" } as const) : {}
      emit(replica, { _tag: "Send", to: to.id, message: { ...message, forward, ...ask } })
    }
  }
}

/** Forwards a multicast message to the nodes that it names, without any run of items that this node cannot read. */
export const forward = (replica: Common, { index: from }: Peer, message: Gossip): void => {
  if (message.forward !== undefined && message.from === undefined) {
    const runs = message.runs.filter(([, , items]) => items.every(isReadable))
    const forwarded = { ...Struct.omit(message, ["ask", "forward"]), runs, from }
    for (const node of message.forward) {
      emit(replica, { _tag: "Send", to: replica.settings.nodeIds[node]!, message: forwarded })
    }
  }
}
