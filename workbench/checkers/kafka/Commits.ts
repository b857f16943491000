/**
 * Checks committed offsets, which Maelstrom does not.
 *
 * Maelstrom's client requests committed offsets but (as of 0.2.4) continues as if there were none. Anomalies of commits
 * are only found if a client records the node's answer under `committed` of the assign, as ours does.
 */
import { Predicate } from "effect"
import { append } from "../../data/MultiMap.ts"
import { firstWhere } from "../../data/Sorted.ts"
import { type ClientBinding, type ClientOperation, nodeIndex, nodeName } from "../../record/History.ts"
import * as Integer from "../../data/Integer.ts"
import type { AnomalyCase } from "./AnomalyCase.ts"
import {
  type Completion,
  highestOffset,
  indexFrom,
  type Log,
  type Observations,
  type Placement
} from "./Observations.ts"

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
 * record under `commit-index` the first entry after they sent the commit. In Maelstrom's histories the commit may have
 * been sent at any time during the poll. A poll of unknown outcome may have committed any offset of the keys assigned
 * to its client.
 */
export const possibleCommits = (observations: Observations): Commits => {
  const commits: Array<OffsetSince> = []
  const held = new Map<number, Set<Log>>()
  const unknown = (operation: ClientOperation, begin: number): void => {
    for (const log of held.get(operation.process) ?? []) {
      commits.push({ log, begin, offset: Number.POSITIVE_INFINITY, operation })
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
          commits.push({ log, begin, offset: committedBy(placements), operation })
        }
      }
    }
  }
  for (const operation of observations.pending.filter(({ f }) => f === "poll" || f === "txn")) {
    unknown(operation, operation.index)
  }
  return highestBefore(commits, ({ log }) => log)
}

/** An offset of a log that counts from the history entry `begin` on. */
interface OffsetSince extends Commit {
  readonly log: Log
  readonly operation: ClientOperation
  readonly begin: number
}

/** Groups offsets by a key, and returns a function that finds a group's highest offset before a history entry. */
const highestBefore = <Key>(offsets: ReadonlyArray<OffsetSince>, keyOf: (offset: OffsetSince) => Key) => {
  /** The offsets that raised the maximum, in the order in which they began to count. */
  const raising = new Map<Key, Array<OffsetSince>>()
  for (const commit of offsets.toSorted((a, b) => a.begin - b.begin)) {
    if (commit.offset > (raising.get(keyOf(commit))?.at(-1)?.offset ?? -1)) {
      append(raising, keyOf(commit), commit)
    }
  }
  return (key: Key, index: number): Commit => {
    const all = raising.get(key) ?? []
    return all[firstWhere(all, ({ begin }) => begin >= index) - 1] ?? { offset: -1, operation: undefined }
  }
}

/** The offset that a client commits after a poll with records. Infinite if the offset of any record is unknown. */
const committedBy = (placements: ReadonlyArray<Placement>): Integer.Integer =>
  placements.some(({ offset }) => offset === undefined) ? Number.POSITIVE_INFINITY : highestOffset(placements, 0)

/**
 * `phantom-commit`: a node returned a committed offset that no client can have committed. A client that resumes there
 * `skipsRecords` if the log has a record between that offset and the highest possible commit.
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
            highest: highest.offset < 0 ? undefined : `${highest.offset}`,
            skipsRecords: indexFrom(log, Integer.plus(highest.offset, 1)) < indexFrom(log, offset)
          })
        }
  })

/**
 * - `nonmonotonic-commit`: a node lists a lower offset than it listed before, or none.
 * - `lost-commit`: a node lists a lower offset than was acknowledged, or none. During the test this counts for commits
 *   that the node itself acknowledged, and in the final phase for those of any node.
 *
 * Commits advance an offset, so listed offsets may only grow. But a node need not know of commits at other nodes: if it
 * lists a lower offset, its consumers see records again and skip none. Only in the final phase, when faults are healed
 * and the network had time, must all nodes agree.
 */
export const lostCommits = (observations: Observations, binding: ClientBinding): ReadonlyArray<AnomalyCase> => {
  const lists = committedLists(observations)
  const acknowledged = observations.completions.flatMap(({ operation, polls }) =>
    [...(operation.type === "ok" ? polls : [])]
      .filter(([, placements]) => placements.length > 0 && committedBy(placements) < Number.POSITIVE_INFINITY)
      .map(([log, placements]): OffsetSince => ({
        log,
        offset: committedBy(placements),
        operation,
        begin: operation.index
      }))
  )
  /** A grouping key for the pair of a node and a log. */
  const placeOf = ({ log, operation }: OffsetSince): string => `${nodeIndex(operation, binding)} ${log.key}`
  const highestListed = highestBefore(lists, placeOf)
  const highestOwn = highestBefore(acknowledged, placeOf)
  const highestAnywhere = highestBefore(acknowledged, ({ log }) => log)
  const byPlace = Map.groupBy(acknowledged, placeOf)
  const finalPhase = lists.find(({ operation }) => operation.final === true)?.invocation.index ?? 0

  return lists.flatMap((list): AnomalyCase | [] => {
    const { invocation, log, offset, operation } = list
    const place = placeOf(list)
    const listed = offset === Number.NEGATIVE_INFINITY ? undefined : `${offset}`
    const facts = { key: log.key, node: nodeName(operation, binding), entry: operation.index, listed }
    const before = highestListed(place, invocation.index)
    if (before.operation !== undefined && offset < before.offset) {
      const { index } = before.operation
      return {
        type: "nonmonotonic-commit",
        operations: [before.operation, invocation, operation],
        describe: () => ({ kind: "nonmonotonic-commit", ...facts, committed: `${before.offset}`, since: index })
      }
    }
    const own = highestOwn(place, invocation.index)
    const any = operation.final === true ? highestAnywhere(log, finalPhase) : own
    const { offset: committed, operation: commit } = any.offset > own.offset ? any : own
    if (commit === undefined || offset >= committed) {
      return []
    }
    // A client that is behind the others may have replaced the greater offset with its own.
    const replacement = byPlace.get(place)?.findLast((each) => each.offset === offset && each.begin > commit.index)
    const lost = { committed: `${committed}`, since: commit.index, acknowledger: nodeName(commit, binding) }
    return {
      type: "lost-commit",
      operations: [commit, replacement?.operation ?? [], invocation, operation].flat(),
      describe: () => ({ kind: "lost-commit", ...facts, ...lost })
    }
  })
}

/** The committed offsets that nodes listed. If a node listed no offset for a log, it counts as negative infinity. */
const committedLists = ({ completions }: Observations): ReadonlyArray<OffsetSince & Pick<Completion, "invocation">> =>
  completions.flatMap(({ assigned, invocation, operation }) => {
    const listed = operation["committed"]
    if (operation.f !== "assign" || operation.type !== "ok" || !Predicate.isObject(listed)) {
      return []
    }
    return assigned.map((log) => {
      const json = Predicate.hasProperty(listed, log.key) ? listed[log.key] : undefined
      const offset = Integer.isInteger(json) ? Integer.fromJson(json) : Number.NEGATIVE_INFINITY
      return { log, offset, invocation, operation, begin: operation.index }
    })
  })

/** Nodes that answered no final request for committed offsets, so their offsets were not checked. */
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
