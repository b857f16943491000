/**
 * Writes and reads messages. Every message reports how many items of each log its sender has.
 *
 * A node sends each peer its view in full once, with the names of all logs, and afterwards only the view's id. If the
 * first message is lost, or the peer has restarted, the peer does not know the id, and asks.
 */
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as ReplicaLogs from "./ReplicaLogs.ts"
import type { Gossip, Range, Run } from "./Gossip.ts"
import { budgetOf, collectorOf, emit, learn, type Peer, type Replica, reportedCount } from "./Replica.ts"

/** Sends a peer the given fields, together with a report. */
export const send = (replica: Replica, to: Peer, fields: Partial<Gossip>) => {
  const { logs, multicastView, now } = replica
  const { id } = ReplicaLogs.currentView(logs)
  const isInFull = (to.view ?? multicastView) !== id && to.sentView !== id
  to.sentView = id
  const hasStable = now - to.sentStableAt >= sendStableAfter
  to.sentStableAt = hasStable ? now : to.sentStableAt
  replica.reportedAt = to === collectorOf(replica) ? now : replica.reportedAt
  const message = write(replica, fields, { isInFull, hasStable, hasSettled: to.settled !== id })
  emit(replica, { _tag: "Send", to: to.id, message })
}

/** Asks a peer to reply with the items that this replica lacks. `Peer.asked` explains `why`. */
export const ask = (replica: Replica, peer: Peer, ask: "always" | "difference", why: "loss" | "other") => {
  peer.asked = why
  send(replica, peer, { ask })
}

/** A message with the given fields and this replica's report. Runs and ranges refer to logs by their positions. */
export const write = (
  replica: Replica,
  { missing, runs = [], ...fields }: Partial<Gossip>,
  include: { readonly isInFull: boolean; readonly hasStable: boolean; readonly hasSettled: boolean }
): Gossip => {
  const { logs, settled } = replica
  const { id, present } = ReplicaLogs.reportView(logs, replica.settings.limits)
  // After an id, a message can only refer to present logs.
  const isClosed = ([position]: Range | Run) => ReplicaLogs.isClosed(logs, position)
  const isInFull = include.isInFull || runs.some(isClosed) || missing?.some(isClosed) === true
  const positions = isInFull ? [...logs.all.keys()] : present
  return {
    logs: isInFull ? logs.all.map(ReplicaLogs.nameOf) : id,
    have: positions.map((position) => reportedCount(replica, position)),
    runs: isInFull ? runs : runs.map(([position, ...run]) => [present.indexOf(position), ...run]),
    ...(missing && { missing: missing.map(([position, ...range]) => [positions.indexOf(position), ...range]) }),
    ...(fields.answer === "snapshot" && { dropped: positions.map((position) => logs.all[position]!.start) }),
    ...(include.hasStable && { stable: positions.map((position) => logs.all[position]!.stable) }),
    ...(include.hasSettled && settled === id && { settled: true }),
    ...fields
  }
}

/** The items in these ranges that this replica keeps and reports, in parts that fit into a message each. */
export const partsOf = (
  replica: Replica,
  ranges: ReadonlyArray<Range>,
  maxParts?: number
): ReadonlyArray<ReadonlyArray<Run>> => {
  const { limits, maxItems } = replica.settings
  const parts: Array<ReadonlyArray<Run>> = []
  let runs: Array<Run> = []
  let budget = budgetOf(replica)
  for (const [position, from, to] of ranges) {
    const { items, start } = replica.logs.all[position]!
    const end = Math.min(to, reportedCount(replica, position))
    for (let first = Math.max(from, start); first < end;) {
      const next = items.slice(first - start, Math.min(end, first + maxItems) - start)
      const [left, run] = MessageBudget.take(budget, next)
      if (run.length > 0) {
        runs.push([position, first, run])
      }
      first += run.length
      budget = left
      if (first < end) {
        parts.push(runs)
        if (parts.length === maxParts || limits.isReached("gossipParts", parts.length)) {
          return parts
        }
        runs = []
        budget = budgetOf(replica)
      }
    }
  }
  return runs.length > 0 ? [...parts, runs] : parts
}

/** The view that a message refers to. Undefined if it has only an id, which this replica does not know. */
export const readView = (replica: Replica, peer: Peer, { have, logs }: Gossip): ReplicaLogs.View | undefined => {
  const own = ReplicaLogs.currentView(replica.logs)
  if (typeof logs === "number") {
    return [own, peer.receivedView, ...replica.logs.reported].find((view) => view?.id === logs)
  }
  const positions = logs.map((name) => learn(replica, name))
  peer.receivedView = ReplicaLogs.viewOf(replica.logs, positions, have)
  return peer.receivedView
}

/** The counts of a message, in the order of this replica's list of logs. `positions` are those of the counts. */
export const align = (
  { logs: { all } }: Replica,
  { closed }: ReplicaLogs.View,
  positions: ReadonlyArray<number>,
  have: ReplicaLogs.Counts
): ReplicaLogs.Counts => {
  const aligned = all.map(() => 0)
  for (const [position, count] of closed) {
    aligned[position] = count
  }
  for (const [index, position] of positions.entries()) {
    aligned[position] = have[index]!
  }
  return aligned
}

/** Records a peer's report. */
export const noteReport = (
  replica: Replica,
  peer: Peer,
  view: ReplicaLogs.View,
  have: ReplicaLogs.Counts,
  { forward, from, settled }: Gossip
): void => {
  peer.have = have
  peer.view = view.id
  peer.isSuspected = false
  if (from === undefined) {
    // A forwarded message does not show that the peer receives this node's messages.
    peer.asked = undefined
  }
  if (settled === true) {
    peer.settled = view.id
  }
  if (from !== undefined || forward !== undefined) {
    replica.multicastView = view.id
  }
  if (view.present.includes(replica.own.at(-1)!)) {
    peer.firstReport ??= have
  }
}

/** The peer may not know this replica's view, so the next message to it has the view in full. */
export const sendViewAgain = (replica: Replica, peer: Peer) => {
  peer.view = undefined
  peer.sentView = undefined
  replica.multicastView = undefined
}

/** Milliseconds between two messages to the same peer that include stable counts, as these make a message longer. */
const sendStableAfter = 2_000
