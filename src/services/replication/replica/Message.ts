/**
 * A message as the mechanisms see it: a report of its sender's counts, runs of items, and tagged parts. A message
 * without parts is a push, or a mere report.
 *
 * On the wire (`Gossip`), a message refers to a log by the index of its count in `have`, which depends on the sender
 * and its view. This file translates those indexes, so the mechanisms refer to a log by its `Position` at this replica.
 */
import * as MessageBudget from "../../shared/MessageBudget.ts"
import { budgetOf, type Common, ownLog, reportedCount } from "./Common.ts"
import type { Gossip, Reported } from "./Gossip.ts"
import * as Logs from "./Logs.ts"
import type { Counts, Position, Range, Run, View } from "./Logs.ts"
import type { Peer, Report } from "./Progress.ts"

export interface Message {
  readonly report: Report
  readonly runs: ReadonlyArray<Run>
  readonly parts: ReadonlyArray<Part>
}

export type Part =
  /**
   * Marks the first message of a reply to `Ask` or `Accept`. If the receiver lacks items that the sender no longer
   * keeps, `dropped` counts the dropped items of each log, and the receiver has to fetch a snapshot.
   */
  | { readonly _tag: "Answer"; readonly dropped?: Counts }
  /**
   * Requests a reply: `always`, or only if there is a `difference`, so that one of the two nodes lacks items.
   * `isAnnounced` says that the same message announces the sender's further items, by an offer or a snapshot.
   */
  | { readonly _tag: "Ask"; readonly when: "always" | "difference"; readonly isAnnounced?: boolean }
  /** Accepts an offer, and names the items that the sender lacked when that offer arrived. */
  | { readonly _tag: "Accept"; readonly number: number; readonly missing: ReadonlyArray<Range> }
  /** Says that the sender has more items than it sends unasked. See `Offers`. */
  | { readonly _tag: "Offer"; readonly number: number }

/** The parts of one kind. */
export type Of<Tag extends Part["_tag"]> = Extract<Part, { readonly _tag: Tag }>

export const askAlways: Of<"Ask"> = { _tag: "Ask", when: "always" }
export const askIfDifferent: Of<"Ask"> = { _tag: "Ask", when: "difference" }

// Decoding

/** Decodes a message in `view`, whose counts are those of the logs at `positions`, or returns the reason to drop it. */
export const decode = (
  replica: Common,
  peer: Peer,
  gossip: Gossip,
  view: View,
  positions: ReadonlyArray<Position>
): Message | string => {
  const { logs, own, settings } = replica
  const { brief, forward, from, runs, settled = false } = gossip
  if (positions.length !== gossip.have.length) {
    return `Dropped a message of ${peer.id}, which is from another cluster`
  }
  const have = align(logs, positions, gossip.have, brief ? peer.have.entries() : view.closed)
  if (own.some((position) => have[position]! > logs.all[position]!.count)) {
    return `Dropped a message: ${peer.id} reports more items of this node than there are`
  }
  const stable = gossip.stable && align(logs, positions, gossip.stable)
  const route = brief ? "brief" : from !== undefined ? "forwarded" : forward !== undefined ? "to forward" : "direct"
  const reported = runs.some(([, , , packed]) => packed) ? reportedLogs(replica, positions, gossip.have) : undefined
  const excepted = gossip.retiredExcept?.map((name) => Logs.find(logs, name))
  const retired = excepted === undefined ? [] : view.closed.filter(([position]) => !excepted.includes(position))
  return {
    report: { view, have, stable, isSettled: settled, retired, route },
    runs: runs.map((run) => [
      positions[run[0]]!,
      run[1],
      (reported && settings.packing?.unpack(run, reported)) ?? run[2]
    ]),
    parts: decodeParts(logs, positions, gossip)
  }
}

/** The parts of a message, in the order in which they are to be handled. */
const decodeParts = (logs: Logs.Logs, positions: ReadonlyArray<Position>, gossip: Gossip): ReadonlyArray<Part> => {
  const { accept, answer, ask, dropped = gossip.have, missing, offer } = gossip
  const parts: Array<Part> = []
  if (answer !== undefined) {
    parts.push({ _tag: "Answer", ...(answer === "snapshot" && { dropped: align(logs, positions, dropped) }) })
  }
  if (ask !== undefined) {
    parts.push({ _tag: "Ask", when: ask, isAnnounced: offer !== undefined || answer === "snapshot" })
  } else if (accept !== undefined) {
    const ranges = (missing ?? []).map(([index, first, end]): Range => [positions[index]!, first, end])
    parts.push({ _tag: "Accept", number: accept, missing: ranges })
  }
  return offer === undefined ? parts : [...parts, { _tag: "Offer", number: offer }]
}

/** Reorders a message's counts, and the counts of `others`, into the order of this replica's logs. */
const align = (
  { all }: Logs.Logs,
  positions: ReadonlyArray<Position>,
  counts: ReadonlyArray<number>,
  others: Iterable<readonly [position: number, count: number]> = []
): Counts => {
  const aligned = all.map(() => 0)
  for (const [position, count] of others) {
    aligned[position] = count
  }
  positions.forEach((position, index) => (aligned[position] = counts[index] ?? 0))
  return aligned
}

// Encoding

/** Encodes runs and parts, with a report of this replica's counts. `report` selects the report's optional fields. */
export const encode = (
  replica: Common,
  runs: ReadonlyArray<Run>,
  parts: ReadonlyArray<Part>,
  report: { readonly isInFull: boolean; readonly hasStable: boolean; readonly isSettled: boolean }
): Gossip => {
  const { logs, settings } = replica
  const { closed, current, id } = Logs.reportView(logs, settings.limits)
  // A message with only a view's id can refer only to current logs, so items of a closed log need the full view.
  const isClosed = ([position]: Range | Run) => Logs.isClosed(logs, position)
  const isInFull =
    report.isInFull ||
    runs.some(isClosed) ||
    parts.some((part) => part._tag === "Accept" && part.missing.some(isClosed))
  const positions = isInFull ? Logs.allPositions(logs) : current
  const have = positions.map((position) => reportedCount(replica, position))
  const indexed: Gossip["runs"] = isInFull
    ? runs
    : runs.map(([position, ...run]) => [current.indexOf(position), ...run])
  const reported =
    abbreviates(replica) && refersToLogs(replica, runs) ? reportedLogs(replica, positions, have) : undefined
  // A push under load does without this list, which grows with each restart while a node is down.
  const retiredExcept = report.hasStable || parts.length > 0 ? unretired(logs, closed) : undefined
  const gossip: Gossip = {
    logs: isInFull ? logs.all.map(Logs.nameOf) : id,
    have,
    runs: reported === undefined ? indexed : indexed.map((run) => settings.packing!.pack(run, reported)),
    ...(report.hasStable && { stable: positions.map((position) => logs.all[position]!.stable) }),
    ...(report.isSettled && { settled: true }),
    ...(retiredExcept && { retiredExcept })
  }
  return parts.reduce((fields, part) => Object.assign(fields, encodePart(part, positions)), gossip)
}

/** The closed logs that are not retired. Undefined if none is retired, or if all are, so the view has settled. */
const unretired = ({ all }: Logs.Logs, closed: View["closed"]): Gossip["retiredExcept"] => {
  const logs = closed.map(([position]) => all[position]!).filter(({ isRetired }) => !isRetired)
  return logs.length > 0 && logs.length < closed.length ? logs.map(Logs.nameOf) : undefined
}

const encodePart = (part: Part, positions: ReadonlyArray<Position>): Partial<Gossip> => {
  switch (part._tag) {
    case "Answer":
      return part.dropped === undefined
        ? { answer: "items" }
        : { answer: "snapshot", dropped: positions.map((position) => part.dropped![position]!) }
    case "Ask":
      return { ask: part.when }
    case "Accept":
      return { accept: part.number, missing: part.missing.map(([log, ...range]) => [positions.indexOf(log), ...range]) }
    case "Offer":
      return { offer: part.number }
  }
}

/** Encodes a push with only the count of this node's own log. Undefined if the items refer to other logs. */
export const encodeBrief = (replica: Common, runs: ReadonlyArray<Run>): Gossip | undefined => {
  const own = ownLog(replica)
  return runs.some(([position]) => position !== own.position) || refersToLogs(replica, runs)
    ? undefined
    : { logs: [Logs.nameOf(own)], have: [own.pushed], runs: runs.map(([, ...run]) => [0, ...run]), brief: true }
}

/** Whether pushes are abbreviated, because the cluster is so large that a push would consist mostly of counts. */
export const abbreviates = ({ peers, settings }: Common): boolean =>
  settings.limits.markIfReached("abbreviatedPeers", peers.size)

const refersToLogs = ({ settings: { packing } }: Common, runs: ReadonlyArray<Run>): boolean =>
  packing !== undefined && runs.some(([, , items]) => items.some(packing.refersToLogs))

const reportedLogs = ({ logs, settings }: Common, positions: ReadonlyArray<Position>, have: Counts): Reported =>
  positions.map((position, index) => {
    const { incarnation, node } = logs.all[position]!
    return [settings.nodeIds[node]!, incarnation, have[index]!]
  })

/** Splits the items in these ranges into batches that each fit into a message. Omits dropped and unpushed items. */
export const batchesOf = (
  replica: Common,
  ranges: ReadonlyArray<Range>,
  maxBatches?: number
): ReadonlyArray<ReadonlyArray<Run>> => {
  const { limits, maxItems } = replica.settings
  const batches: Array<ReadonlyArray<Run>> = []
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
        batches.push(runs)
        if (batches.length === maxBatches || limits.markIfReached("gossipParts", batches.length)) {
          return batches
        }
        runs = []
        budget = budgetOf(replica)
      }
    }
  }
  return runs.length > 0 ? [...batches, runs] : batches
}
