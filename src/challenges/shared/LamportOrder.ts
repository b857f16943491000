/**
 * A total order without a leader, from Lamport clocks and watermarks.
 *
 * An item's position is `tick × n + node`, so each of the n nodes can assign positions on its own. A node's next tick
 * is higher than every tick that it has received. Each item of a node therefore implies a watermark: the node's later
 * items have higher ticks. Below the lowest watermark of all nodes, the {@link horizon}, all items have arrived, so
 * their order is final.
 *
 * A watermark is valid once all earlier items of the same log have arrived, which replication ensures, and all items of
 * the node's earlier logs. A restarted node may have sent some of those only to other nodes. So the watermarks of its
 * new log count once replication has settled that log. Until then, the last watermark of its earlier log stays in
 * force.
 *
 * After Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System" (1978).
 */
import { HashMap, Option, Schema } from "effect"
import { Incarnation, NodeId } from "../../index.ts"
import type { Replication } from "../../replication.ts"

export interface LamportOrder {
  /** The lowest tick that this node may give to its next item. */
  readonly clock: number
  /** The watermarks of each node: one for all its settled logs together, and one for each later log. */
  readonly watermarks: HashMap.HashMap<NodeId, ReadonlyArray<Watermark>>
}

/**
 * A tick of a Lamport clock. All nodes reject a tick above the same maximum, which keeps the positions of 500 nodes
 * within the safe integers. At the rate of `Ticks.perMilli`, a node stays below that maximum even if its wall clock is
 * wrong by a century.
 */
export const Tick = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 2 ** 44 }))

/** A promise that the later items of the log `by` have at least the tick `from`. Journals store these field names. */
export const Watermark = Schema.Struct({
  by: Schema.Tuple([NodeId, Incarnation.Incarnation]),
  from: Tick,
  settled: Schema.Boolean
})
export type Watermark = typeof Watermark.Type

export const initial: LamportOrder = { clock: 0, watermarks: HashMap.empty() }

/** The position in the total order of the item that a node has appended at this tick. */
export const position = (nodeIds: ReadonlyArray<NodeId>, node: NodeId, tick: number): number =>
  tick * nodeIds.length + nodeIds.indexOf(node)

/**
 * The lowest position that an item may still have if it has not arrived yet. `own` is the log to which this node
 * appends: a node knows its own clock, and need not wait until it has appended a watermark.
 */
export const horizon = (order: LamportOrder, nodeIds: ReadonlyArray<NodeId>, own?: Replication.Origin): number =>
  Math.min(
    ...nodeIds.map((node, index) => {
      const valid = watermarksOf(order, node).find(({ settled }) => settled)
      const isOwn = node === own?.node && valid !== undefined && covers(valid, own.incarnation)
      return (isOwn ? order.clock : (valid?.from ?? 0)) * nodeIds.length + index
    })
  )

/** Records a watermark: the later items of this log have at least this tick. An item at tick t implies t + 1. */
export const observe = (order: LamportOrder, { incarnation, node }: Replication.Origin, tick: number): LamportOrder =>
  merge(order, { by: [node, incarnation], from: tick, settled: false })

/** Marks these logs as settled: they are their nodes' current logs, and no item of an earlier log can arrive. */
export const settle = (order: LamportOrder, logs: ReadonlyArray<Replication.Origin>): LamportOrder =>
  logs
    .map(({ incarnation, node }): Watermark => ({ by: [node, incarnation], from: 0, settled: true }))
    .reduce(merge, order)

/** Whether the clock has passed the watermark of this node's log, so the node should append a new watermark. */
export const isWatermarkDue = (order: LamportOrder, own: Replication.Origin): boolean =>
  order.clock > (watermarksOf(order, own.node).find((known) => covers(known, own.incarnation))?.from ?? 0)

export const snapshot = (order: LamportOrder): ReadonlyArray<Watermark> => HashMap.toValues(order.watermarks).flat()

/** Adds a watermark, for example from a snapshot. A duplicate or an old watermark changes nothing. */
export const merge = (order: LamportOrder, watermark: Watermark): LamportOrder => {
  const [node] = watermark.by
  const known = watermarksOf(order, node)
  const overlaps = (other: Watermark): boolean => covers(other, watermark.by[1]) || covers(watermark, other.by[1])
  const joined = known.filter(overlaps).reduce(join, watermark)
  return {
    clock: Math.max(order.clock, watermark.from),
    watermarks: HashMap.set(order.watermarks, node, [joined, ...known.filter((other) => !overlaps(other))])
  }
}

const watermarksOf = ({ watermarks }: LamportOrder, node: NodeId): ReadonlyArray<Watermark> =>
  Option.getOrUndefined(HashMap.get(watermarks, node)) ?? []

/** Whether a watermark applies to its node's log of this incarnation. A settled one applies to earlier logs too. */
const covers = ({ by: [, log], settled }: Watermark, incarnation: Incarnation.Incarnation): boolean =>
  settled ? incarnation <= log : incarnation === log

const join = (a: Watermark, b: Watermark): Watermark => ({
  by: a.by[1] > b.by[1] ? a.by : b.by,
  from: Math.max(a.from, b.from),
  settled: a.settled || b.settled
})
