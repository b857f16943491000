/**
 * Checks committed offsets, which Maelstrom does not.
 *
 * Maelstrom's client requests committed offsets but (as of 0.2.4) continues as if there were none. Anomalies of commits
 * are only found if a client records the node's answer under `committed` of the assign, as ours does.
 */
import { firstWhere } from "../../collections/Sorted.ts"
import { Predicate } from "effect"
import { append } from "../../collections/MultiMap.ts"
import { type ClientBinding, type ClientOperation, nodeIndex, nodeName } from "../../history/History.ts"
import * as Integer from "../../json/Integer.ts"
import type { AnomalyCase } from "./AnomalyCase.ts"
import { highestOffset, type Log, type Observations, type Placement } from "./Observations.ts"

/** The highest offset that may have been committed, or -1 for none, and the poll that may have committed it. */
interface Commit {
  readonly offset: Integer.Integer
  readonly operation: ClientOperation | undefined
}

/** The highest possible commit of a log before the history entry with this index. Infinite if it is unknown. */
export type Commits = (log: Log, index: number) => Commit

/**
 * Collects the offsets that clients may have committed.
 *
 * A client commits the highest offset of every poll that returned records, before the poll completes. Our clients
 * record under `commit-index` the first entry after they sent it. In Maelstrom's histories it may have been sent at any
 * time during the poll. A poll of unknown outcome may have committed any offset of the keys assigned to its client.
 */
export const possibleCommits = (observations: Observations): Commits => {
  const commits = new Map<Log, Array<OffsetSince>>()
  const held = new Map<number, Set<Log>>()
  const unknown = (operation: ClientOperation, begin: number): void => {
    for (const log of held.get(operation.process) ?? []) {
      append(commits, log, { begin, offset: Number.POSITIVE_INFINITY, operation })
    }
  }

  for (const { assigned, invocation, operation, polls } of observations.completions) {
    const sent = operation["commit-index"]
    const begin = Predicate.isNumber(sent) ? sent - 1 : invocation.index
    if (operation.f === "assign" && operation.type === "ok") {
      held.set(operation.process, new Set(assigned))
    } else if (operation.f === "poll" || operation.f === "txn") {
      if (operation.type === "info") {
        unknown(operation, begin)
      }
      for (const [log, placements] of polls) {
        held.get(operation.process)?.add(log)
        if (placements.length > 0) {
          append(commits, log, { begin, offset: committedBy(placements), operation })
        }
      }
    }
  }
  for (const operation of observations.pending) {
    if (operation.f === "poll" || operation.f === "txn") {
      unknown(operation, operation.index)
    }
  }

  return highestBefore(commits)
}

/** An offset that counts from the history entry `begin` on. */
interface OffsetSince extends Commit {
  readonly begin: number
}

/** The highest offset of a key that counts before the history entry with an index. */
const highestBefore = <Key>(
  offsets: ReadonlyMap<Key, ReadonlyArray<OffsetSince>>
): ((key: Key, index: number) => Commit) => {
  /** The offsets that raised the maximum, in the order in which they began to count. */
  const raising = new Map<Key, Array<OffsetSince>>()
  for (const [key, all] of offsets) {
    for (const commit of all.toSorted((a, b) => a.begin - b.begin)) {
      if (commit.offset > (raising.get(key)?.at(-1)?.offset ?? -1)) {
        append(raising, key, commit)
      }
    }
  }
  return (key, index) => {
    const all = raising.get(key) ?? []
    return all[firstWhere(all, ({ begin }) => begin >= index) - 1] ?? { offset: -1, operation: undefined }
  }
}

/**
 * The offset that a client commits after it has polled these records, of which there is at least one. It is unknown
 * without the offset of each.
 */
const committedBy = (placements: ReadonlyArray<Placement>): Integer.Integer =>
  placements.some(({ offset }) => offset === undefined) ? Number.POSITIVE_INFINITY : highestOffset(placements, 0)

/**
 * `phantom-commit`: a node returned a committed offset that no client can have committed, and from which a client would
 * skip records.
 */
export const phantomCommits = (observations: Observations, commits: Commits): ReadonlyArray<AnomalyCase> =>
  committedLists(observations).flatMap(({ log, offset, operation }): AnomalyCase | [] => {
    const highest = commits(log, operation.index)
    return offset <= Integer.plus(highest.offset, 1)
      ? []
      : {
          type: "phantom-commit",
          operations: highest.operation === undefined ? [operation] : [highest.operation, operation],
          describe: () => ({
            kind: "phantom-commit",
            key: log.key,
            entry: operation.index,
            listed: `${offset}`,
            highest: highest.offset < 0 ? undefined : `${highest.offset}`
          })
        }
  })

/**
 * - `nonmonotonic-commit`: a node lists a lower offset than it listed before, or none.
 * - `lost-commit`: a node lists a lower offset than was acknowledged, or none. During the test this counts for commits
 *   that the node itself acknowledged, and in the final phase for those of any node.
 *
 * Commits advance an offset, so listed offsets may only grow. But a node need not know of commits at other nodes: if it
 * lists less, its consumers see records again and skip none. Only in the final phase, when faults are healed and the
 * network had time, must all nodes agree.
 */
export const lostCommits = (observations: Observations, binding: ClientBinding): ReadonlyArray<AnomalyCase> => {
  const lists = committedLists(observations)
  if (lists.length === 0) {
    return []
  }
  /** One log at one node. */
  const placeOf = (log: Log, operation: ClientOperation): string => `${nodeIndex(operation, binding)} ${log.key}`
  const shown = new Map<string, Array<OffsetSince>>()
  const acknowledged = new Map<string, Array<OffsetSince>>()
  const acknowledgedAnywhere = new Map<Log, Array<OffsetSince>>()

  for (const { log, offset, operation } of lists) {
    append(shown, placeOf(log, operation), { offset, operation, begin: operation.index })
  }
  for (const { operation, polls } of observations.completions) {
    for (const [log, placements] of operation.type === "ok" ? polls : []) {
      const offset = placements.length === 0 ? Number.POSITIVE_INFINITY : committedBy(placements)
      if (offset < Number.POSITIVE_INFINITY) {
        const commit = { offset, operation, begin: operation.index }
        append(acknowledged, placeOf(log, operation), commit)
        append(acknowledgedAnywhere, log, commit)
      }
    }
  }

  const highestListed = highestBefore(shown)
  const highestOwn = highestBefore(acknowledged)
  const highestAnywhere = highestBefore(acknowledgedAnywhere)
  const finalPhase = lists.find(({ operation }) => operation.final === true)?.invocation.index ?? 0

  return lists.flatMap(({ invocation, log, offset, operation }): ReadonlyArray<AnomalyCase> => {
    const place = placeOf(log, operation)
    const listed = offset === Number.NEGATIVE_INFINITY ? undefined : `${offset}`
    const facts = { key: log.key, node: nodeName(operation, binding), entry: operation.index, listed }
    const before = highestListed(place, invocation.index)
    if (before.operation !== undefined && offset < before.offset) {
      const { index } = before.operation
      return [
        {
          type: "nonmonotonic-commit",
          operations: [before.operation, invocation, operation],
          describe: () => ({ kind: "nonmonotonic-commit", ...facts, committed: `${before.offset}`, since: index })
        }
      ]
    }
    const own = highestOwn(place, invocation.index)
    const any = operation.final === true ? highestAnywhere(log, finalPhase) : own
    const { offset: committed, operation: commit } = any.offset > own.offset ? any : own
    if (commit === undefined || offset >= committed) {
      return []
    }
    // A client that is behind the others may have replaced the greater offset with its own.
    const replacement = acknowledged.get(place)?.findLast((each) => each.offset === offset && each.begin > commit.index)
    return [
      {
        type: "lost-commit",
        operations: [commit, replacement?.operation ?? [], invocation, operation].flat(),
        describe: () => ({
          kind: "lost-commit",
          ...facts,
          committed: `${committed}`,
          since: commit.index,
          acknowledger: nodeName(commit, binding)
        })
      }
    ]
  })
}

/** The committed offset of one log that a node listed: lower than all others if it listed none. */
interface CommittedList {
  readonly log: Log
  readonly offset: Integer.Integer
  readonly invocation: ClientOperation
  readonly operation: ClientOperation
}

const committedLists = ({ completions }: Observations): ReadonlyArray<CommittedList> =>
  completions.flatMap(({ assigned, invocation, operation }) => {
    const listed = operation["committed"]
    if (operation.f !== "assign" || operation.type !== "ok" || !Predicate.isObject(listed)) {
      return []
    }
    return assigned.map((log) => {
      const json = Predicate.hasProperty(listed, log.key) ? listed[log.key] : undefined
      const offset = Integer.isInteger(json) ? Integer.fromJson(json) : Number.NEGATIVE_INFINITY
      return { log, offset, invocation, operation }
    })
  })

/** Nodes that answered no final request for committed offsets, so that these were not checked. */
export const unansweredLists = ({ completions }: Observations, binding: ClientBinding): ReadonlyArray<AnomalyCase> => {
  const lists = completions.map(({ operation }) => operation).filter(({ f, final }) => f === "assign" && final === true)
  return [...Map.groupBy(lists, (operation) => nodeIndex(operation, binding)).values()]
    .filter((ofNode) => ofNode.every((operation) => operation["committed"] === null))
    .map((ofNode): AnomalyCase => {
      const operation = ofNode.at(-1)!
      return {
        type: "unanswered-final-list",
        operations: [operation],
        describe: () => ({ kind: "unanswered-final-list", node: nodeName(operation, binding) })
      }
    })
}
