/**
 * Causal delivery: applies the items of other nodes in an order in which every cause precedes its effects. Items that
 * arrive before their causes wait. Concurrent items may be applied in different orders at different nodes.
 *
 * After Birman, Schiper and Stephenson, "Lightweight Causal and Atomic Group Multicast" (1991), with the logs of
 * `Replication` as the members of the group. The items of one log are applied in their order, so an item names only the
 * causes that are new since the item before it.
 */
import { Schema } from "effect"
import { NodeId } from "../../protocol/NodeId.ts"
import type { Origin } from "./Replication.ts"
import { Incarnation } from "../Incarnation.ts"
import { Count } from "./VersionVector.ts"

/** How many items of a log were applied. */
const Applied = Schema.Tuple([NodeId, Incarnation, Count])
type Applied = typeof Applied.Type

/** The causal dependencies of an item: the applied count of each log, except for counts that earlier items named. */
export const After = Schema.Array(Applied)

/** An item that its node appended after it had applied these items, and those that earlier items of its log name. */
export interface Caused {
  readonly after: typeof After.Type
}

/**
 * The part of a snapshot that restores the order: how many items of a log were applied, the last closed log of a node,
 * and the items that wait for their causes, with their sequence numbers.
 */
export const Element = <A extends Caused>(item: Schema.Codec<A, Schema.Json>) =>
  Schema.Union([
    Schema.Struct({ applied: Applied }),
    Schema.Struct({ retired: Schema.Tuple([NodeId, Incarnation]) }),
    Schema.Struct({ held: Applied, item })
  ])
type Element<A> = { readonly applied: Applied } | { readonly retired: readonly [NodeId, Incarnation] } | Held<A>
interface Held<A> {
  readonly held: Applied
  readonly item: A
}

export interface CausalOrder<A extends Caused> {
  /** Receives the items of another node in the order of its log. An item is applied once its causes are. */
  receive(item: A, origin: Origin): void

  /** Counts an item that this node appends and applies itself. Returns its causes. */
  commit(origin: Origin): Caused["after"]

  /** All nodes have the same items of a closed log, so no item needs to wait for more of that log. */
  retire(origin: Origin): void

  take(): ReadonlyArray<Element<A>>
  /** Merges the order from a snapshot whose state the application has merged. */
  merge(elements: ReadonlyArray<Element<A>>): void
}

interface Log<A> {
  readonly origin: Origin
  applied: number
  /** Items that wait for their causes, in the order of the log. */
  readonly waiting: Array<A>
}

/** An order in which nothing has been applied. `apply` must not wait. */
export const make = <A extends Caused>(apply: (item: A, origin: Origin) => void): CausalOrder<A> => {
  /** In the order in which this node learned of them. */
  const logs = new Set<Log<A>>()
  /** The same logs, by node and incarnation. */
  const logsOf = new Map<NodeId, Map<Incarnation, Log<A>>>()
  /** The last retired log of each node. Earlier logs are retired as well. */
  const retired = new Map<NodeId, Incarnation>()
  /** The logs with items that were applied since the last {@link CausalOrder.commit}. */
  const changed = new Set<Log<A>>()
  /** Whether any item waits. */
  let isHolding = false

  const logOf = (origin: Origin): Log<A> => {
    const { incarnation, node } = origin
    const known = logsOf.get(node)?.get(incarnation)
    if (known !== undefined) {
      return known
    }
    const log: Log<A> = { origin, applied: 0, waiting: [] }
    logs.add(log)
    logsOf.set(node, (logsOf.get(node) ?? new Map<Incarnation, Log<A>>()).set(incarnation, log))
    return log
  }

  const isMet = ([node, incarnation, count]: Applied) => {
    const log = logsOf.get(node)?.get(incarnation)
    return log === undefined ? incarnation <= retired.get(node)! : count <= log.applied
  }

  const isReady = (item: A | undefined) => item?.after.every(isMet) === true

  const applyNext = (log: Log<A>, item: A) => {
    apply(item, log.origin)
    log.applied += 1
    changed.add(log)
  }

  /** Forgets retired logs whose items have all been applied. Returns whether there were any. */
  const forget = () => {
    const before = logs.size
    for (const log of retired.size > 0 ? logs : []) {
      const { incarnation, node } = log.origin
      if (log.waiting.length === 0 && incarnation <= retired.get(node)!) {
        logs.delete(log)
        logsOf.get(node)!.delete(incarnation)
      }
    }
    return logs.size < before
  }

  const applyReady = () => {
    // An item of another queue may have waited for the applied item, so all queues are searched again.
    for (let progress = true; progress;) {
      progress = forget()
      isHolding = false
      for (const log of logs) {
        while (isReady(log.waiting[0])) {
          applyNext(log, log.waiting.shift()!)
          progress = true
        }
        isHolding ||= log.waiting.length > 0
      }
    }
  }

  return {
    receive: (item, origin) => {
      const log = logOf(origin)
      if (!isHolding && retired.size === 0 && isReady(item)) {
        // A fast path for the code below. Nearly all items take it.
        applyNext(log, item)
      } else {
        log.waiting.push(item)
        applyReady()
      }
    },

    commit: (origin) => {
      const own = logOf(origin)
      changed.delete(own)
      const after = [...changed].map(({ applied, origin }): Applied => [origin.node, origin.incarnation, applied])
      changed.clear()
      own.applied += 1
      changed.add(own)
      return after
    },

    retire: ({ incarnation, node }) => {
      retired.set(node, Math.max(incarnation, retired.get(node) ?? incarnation))
      applyReady()
    },

    take: () => {
      const elements: Array<Element<A>> = Array.from(retired, (log) => ({ retired: log }))
      for (const { applied, origin, waiting } of logs) {
        const { incarnation, node } = origin
        elements.push({ applied: [node, incarnation, applied] })
        for (const [index, item] of waiting.entries()) {
          elements.push({ held: [node, incarnation, applied + index], item })
        }
      }
      return elements
    },

    merge: (elements) => {
      for (const element of elements) {
        if ("retired" in element) {
          const [node, incarnation] = element.retired
          retired.set(node, Math.max(incarnation, retired.get(node) ?? incarnation))
        } else if ("applied" in element) {
          const [node, incarnation, applied] = element.applied
          const log = logOf({ node, incarnation })
          if (applied > log.applied) {
            log.waiting.splice(0, applied - log.applied)
            log.applied = applied
            changed.add(log)
          }
        } else {
          const [node, incarnation, seq] = element.held
          const log = logOf({ node, incarnation })
          if (seq === log.applied + log.waiting.length) {
            log.waiting.push(element.item)
          }
        }
      }
      applyReady()
    }
  }
}
