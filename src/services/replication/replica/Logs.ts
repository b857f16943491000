/**
 * The logs that a replica knows: one for each incarnation of each node. A node's _current_ log belongs to its newest
 * incarnation. Its earlier logs are _closed_: nothing is appended to them again.
 *
 * A _view_ consists of the names of all logs and the counts of the closed logs. Most of the time all nodes are in the
 * same view, and it changes only after a restart. It has two uses:
 *
 * - Messages contain the id of the view and the counts of the current logs. Otherwise each message would have to name
 *   all logs, and would become longer with every restart. Even without restarts, that doubles the traffic of 3d.
 * - If all nodes are in the same view, they have the same items of the closed logs.
 */
import type { Brand, Schema, Types } from "effect"
import { estimateLength } from "../../../protocol/JsonText.ts"
import type { Incarnation } from "../../shared/Incarnation.ts"
import { murmurMix } from "../../shared/hash.ts"
import { isReadable, type LogName } from "./Gossip.ts"
import type { NodeLimits } from "../../shared/NodeLimits.ts"

/** The index of a log in `Logs.all`. It differs from node to node, so messages refer to logs in another way. */
export type Position = Brand.Branded<number, "Position">

/** A log. Its items are numbered from 0. Only this file changes it, but `Push` and `Truncation` each move one mark. */
export interface Log {
  readonly position: Position
  readonly node: number
  readonly incarnation: Incarnation
  /** How many items of this log the replica has received without a gap, including items that it has since dropped. */
  readonly count: number
  /** How many items at the beginning of the log the replica has dropped from memory. */
  readonly start: number
  /** How many items at the beginning of the log the replica has pushed to its targets, or need not push. */
  pushed: number
  /** How many items of this log all nodes have, as far as this replica knows. */
  stable: number
  /** The items from `start` to `count`. */
  readonly items: Array<Schema.Json>
  /** The estimated number of characters in `items`. */
  readonly characters: number
  /**
   * The items that have arrived behind a gap, in runs that ascend and do not overlap. They are kept however long the
   * gap is. Otherwise every new item would cross the link a second time, and the gap would never close under load.
   */
  readonly early: Array<{ readonly first: number; readonly items: Array<Schema.Json> }>
  /** The estimated number of characters in the early items. */
  readonly earlyCharacters: number
  /** Whether the log is closed, and the replica has all of its items that can still arrive. See `Settling`. */
  readonly isRetired: boolean
}

/** A count of items for each log, in the order of `Logs.all`. Counts that are missing at the end are 0. */
export type Counts = ReadonlyArray<number>

/** How many items of each log a state includes. Unlike `Counts`, it means the same at every node. */
export type Included = ReadonlyArray<readonly [log: LogName, count: number]>

export type Items = ReadonlyArray<Schema.Json>

/** Consecutive items of a log: a `Run` has their values, and a `Range` only their numbers. */
export type Run = readonly [log: Position, first: number, items: Items]
export type Range = readonly [log: Position, first: number, end: number]

/** The hash that identifies a view. Different views have the same id with a probability of 2^-32. */
export type ViewId = Brand.Branded<number, "ViewId">

export interface View {
  readonly id: ViewId
  /** For each node in order, the position in `Logs.all` of the log to which that node currently appends. */
  readonly current: ReadonlyArray<Position>
  readonly closed: ReadonlyArray<readonly [log: Position, count: number]>
}

export interface Logs {
  /** All logs, in the order in which this replica learned of them. The list only grows, so positions are stable. */
  readonly all: Array<Log>
  readonly positions: Map<string, Position>
  /** The position of each node's current log, by the index of the node. */
  readonly newest: Array<Position>
  /** A cache for {@link currentView}. It is reset to undefined when the view changes. */
  view: View | undefined
  /** The last views that this replica has reported, newest first. Peers may still refer to them. */
  reported: ReadonlyArray<View>
}

export const make = (): Logs => ({ all: [], positions: new Map(), newest: [], view: undefined, reported: [] })

export const nameOf = ({ incarnation, node }: Log): LogName => [node, incarnation]

/** The position of the log with this name, if the replica knows that log. */
export const find = ({ positions }: Logs, name: LogName): Position | undefined => positions.get(name.join(" "))

/** The position of the log with this name. Adds an empty log if the name is new. */
export const positionOf = (logs: Logs, name: LogName): Position => {
  const { all, newest, positions } = logs
  const [node, incarnation] = name
  const known = find(logs, name)
  if (known !== undefined) {
    return known
  }
  const position = all.length as Position
  all.push({
    position,
    node,
    incarnation,
    count: 0,
    start: 0,
    pushed: 0,
    stable: 0,
    items: [],
    characters: 0,
    early: [],
    earlyCharacters: 0,
    isRetired: false
  })
  positions.set(name.join(" "), position)
  logs.view = undefined
  const current = all[newest[node] ?? position]!
  if (incarnation >= current.incarnation) {
    // No report counts early items, so a restarted node could not recover them, and might use their offsets again.
    dropEarly(current)
    newest[node] = position
  }
  return position
}

/** Drops the items of a closed log that have arrived early, behind a gap. */
const dropEarly = (log: Types.Mutable<Log>): void => {
  log.early = []
  log.earlyCharacters = 0
}

/** Ends a closed log of which all nodes have had the same items. */
export const retire = (log: Types.Mutable<Log>): void => {
  log.isRetired = true
  log.stable = log.count
  dropEarly(log)
}

export const isClosed = ({ all, newest }: Logs, position: Position): boolean => newest[all[position]!.node] !== position

export const allPositions = ({ all }: Logs): ReadonlyArray<Position> => all.map(({ position }) => position)

export const counts = ({ all }: Logs): Counts => all.map(({ count }) => count)

export const included = ({ all }: Logs): Included => all.map((log) => [nameOf(log), log.count])

/** Whether a replica with the counts `other` has an item that this replica lacks. */
export const isBehind = ({ all }: Logs, other: Counts): boolean =>
  all.some(({ count, position }) => count < (other[position] ?? 0))

/** Whether this replica has an item that a replica with the counts `other` lacks. */
export const isAhead = ({ all }: Logs, other: Counts): boolean =>
  all.some(({ count, position }) => count > (other[position] ?? 0))

/** Appends the next item to a log. */
export const append = (log: Types.Mutable<Log>, item: Schema.Json): void => {
  log.items.push(item)
  log.characters += estimateLength(item)
  log.count += 1
}

/** Up to `max` ranges of the items that this replica lacks, and that a replica with the counts `upTo` has. */
export const missing = ({ all }: Logs, upTo: Counts, max: number): ReadonlyArray<Range> => {
  const ranges: Array<Range> = []
  for (const { count, early, position } of all) {
    const end = upTo[position] ?? 0
    let first = count
    for (const run of early) {
      ranges.push([position, first, Math.min(run.first, end)])
      first = run.first + run.items.length
    }
    ranges.push([position, first, end])
  }
  return ranges.filter(([, first, end]) => first < end).slice(0, max)
}

/** Adds items to a log. Returns the items that are newly contiguous with its beginning, and the first one's number. */
export const add = (
  logs: Logs,
  position: Position,
  first: number,
  items: Items,
  limits: NodeLimits
): readonly [first: number, items: Items] => {
  const log: Types.Mutable<Log> = logs.all[position]!
  const before = log.count
  for (const [index, item] of items.entries()) {
    const seq = first + index
    const readable = isReadable(item) ? item : tombstone(nameOf(log), seq)
    if (seq === log.count) {
      append(log, readable)
    } else if (seq > log.count && !limits.markIfReached("retainedCharacters", log.earlyCharacters)) {
      keepEarly(log, seq, readable, limits)
    }
  }
  appendEarly(log)
  if (log.count > before && isClosed(logs, position)) {
    logs.view = undefined
  }
  return [before, log.items.slice(before - log.start)]
}

/** Keeps an item that has arrived behind a gap, unless it is a duplicate. */
const keepEarly = (log: Types.Mutable<Log>, seq: number, item: Schema.Json, limits: NodeLimits): void => {
  const index = log.early.findLastIndex(({ first }) => first <= seq)
  const run = log.early[index]
  const end = run === undefined ? log.count : run.first + run.items.length
  if (seq === end) {
    run!.items.push(item)
    log.earlyCharacters += estimateLength(item)
  } else if (seq > end && !limits.markIfReached("earlyItems", log.early.length)) {
    log.early.splice(index + 1, 0, { first: seq, items: [item] })
    log.earlyCharacters += estimateLength(item)
  }
}

/** Appends the early items that no longer have a gap before them, and forgets those that the log already counts. */
const appendEarly = (log: Types.Mutable<Log>): void => {
  while (log.early.length > 0 && log.early[0]!.first <= log.count) {
    const { first, items } = log.early.shift()!
    for (const [index, item] of items.entries()) {
      log.earlyCharacters -= estimateLength(item)
      if (first + index === log.count) {
        append(log, item)
      }
    }
  }
}

/**
 * The item that replaces an item which a node could not read, so the log can go on, at this node and at the nodes to
 * which it relays. A tombstone names its own position, which distinguishes it from the values of clients.
 */
const tombstone = ([node, incarnation]: LogName, seq: number): string =>
  `unreadable item ${seq} of log ${node} ${incarnation}`

export const isTombstone = (item: Schema.Json, log: LogName, seq: number): boolean =>
  typeof item === "string" && item === tombstone(log, seq)

/** Treats the first `count` items of a log as received and dropped, because a merged snapshot includes them. */
export const skip = (logs: Logs, position: Position, count: number): void => {
  const log: Types.Mutable<Log> = logs.all[position]!
  drop(log, count)
  log.count = count
  log.pushed = Math.max(log.pushed, count)
  if (isClosed(logs, position)) {
    logs.view = undefined
  }
}

/** Drops the items of a log whose numbers are below `before`. */
export const drop = (log: Types.Mutable<Log>, before: number): void => {
  for (const item of log.items.splice(0, before - log.start)) {
    log.characters -= estimateLength(item)
  }
  log.start = Math.max(log.start, before)
}

/** Drops the oldest items of a log until at most this many characters are left. */
export const shorten = (log: Log, characters: number): void => {
  let before = log.start
  for (let left = log.characters; left > characters; before++) {
    left -= estimateLength(log.items[before - log.start])
  }
  drop(log, before)
}

/** The view of a node that knows the logs at these positions, and has this many items of each. */
export const viewOf = (logs: Logs, positions: ReadonlyArray<Position>, counts: Counts): View => {
  const { all } = logs
  const newest: Array<Position> = []
  for (const position of positions) {
    const { incarnation, node } = all[position]!
    if (newest[node] === undefined || incarnation > all[newest[node]]!.incarnation) {
      newest[node] = position
    }
  }
  const closed: Array<readonly [Position, number]> = []
  let id = 0
  for (const [index, position] of positions.entries()) {
    const { incarnation, node } = all[position]!
    const isCurrent = newest[node] === position
    if (!isCurrent) {
      closed.push([position, counts[index]!])
    }
    // The id is a sum of hashes, because nodes list their logs in different orders, and a sum ignores the order.
    id = (id + hash(node, incarnation, isCurrent ? -1 : counts[index]!)) >>> 0
  }
  // `newest` has holes for nodes without a known log, and `filter` removes them.
  return { id: id as ViewId, current: newest.filter(() => true), closed }
}

/** This replica's view: its current logs, and its closed logs with their counts. */
export const currentView = (logs: Logs): View => (logs.view ??= viewOf(logs, allPositions(logs), counts(logs)))

/** Returns this replica's view for a message, and remembers it, because peers may later refer to it by its id. */
export const reportView = (logs: Logs, limits: NodeLimits): View => {
  const view = currentView(logs)
  if (logs.reported[0] !== view) {
    const isFull = limits.markIfReached("keptViews", logs.reported.length)
    logs.reported = [view, ...(isFull ? logs.reported.slice(0, -1) : logs.reported)]
  }
  return view
}

const hash = (node: number, incarnation: Incarnation, count: number): number =>
  [node, incarnation, Math.floor(incarnation / 2 ** 32), count].reduce((bits, number) => murmurMix(bits ^ number), 1)
