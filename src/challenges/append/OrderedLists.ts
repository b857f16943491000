/** The replicated state of `leaderless`, as a fold: the elements of lists, at their positions in a `LamportOrder`. */
import { Chunk, Schema } from "effect"
import { canonicalText, isList, Json, maxAppends, type NodeId, Offset, parseJson } from "../../protocol/index.ts"
import type { Replicated } from "../../services/replication/index.ts"
import * as LamportOrder from "../shared/LamportOrder.ts"
import * as Topics from "../shared/Topics.ts"
import * as Lists from "./Lists.ts"

export interface OrderedLists {
  /**
   * All elements that have arrived, in a log for the canonical text of each key. The transaction at a position has the
   * `maxAppends` offsets from `position × maxAppends` on.
   */
  readonly topics: Topics.Topics
  readonly order: LamportOrder.LamportOrder
}

/** Fills in the reads of a transaction with the appends of the transactions before the position `horizon`. */
export const read = ({ topics }: OrderedLists, txn: Lists.Transaction, horizon: number): Lists.Completion => {
  const names = txn.map(([f, key]) => (f === "r" ? canonicalText(key) : undefined))
  const listOf = (name: string | undefined) =>
    name === undefined ? [] : Topics.read(topics, name, horizon * maxAppends).map(([, element]) => element)
  // Each list is copied once, however often the transaction reads it.
  const lists = new Map(Array.from(new Set(names), (name) => [name, Chunk.fromIterable(listOf(name))]))
  return Lists.complete(
    txn,
    names.map((name) => lists.get(name) ?? Chunk.empty())
  )
}

/** The highest tick at which an incarnation may begin. Offsets are safe integers up to twice that tick. */
export const maxFirstTick = (nodeIds: ReadonlyArray<NodeId>): number =>
  Math.floor(Number.MAX_SAFE_INTEGER / maxAppends / nodeIds.length / 2)

/** The appends of a transaction: keys and elements in order. */
const Appends = Schema.Array(Schema.Tuple([Json, Json]))
type Appends = typeof Appends.Type

/** An item of a node's log: the appends of a transaction with its tick, or a watermark. */
const Item = Schema.Union([Schema.Tuple([LamportOrder.Tick, Appends]), LamportOrder.Tick])
type Item = typeof Item.Type

/**
 * An element of a snapshot. The field names are part of stored journals.
 *
 * - `seen`: an element of a list, with its key's text and its offset.
 * - `promise`: a watermark.
 * - `waiting`: the appends of a whole transaction, with its position. It is only read, never written.
 */
const Element = Schema.Union([
  Schema.Struct({ seen: Schema.Tuple([Schema.String, Offset, Json]) }),
  Schema.Struct({ promise: LamportOrder.Watermark }),
  Schema.Struct({ waiting: Schema.Tuple([Offset, Appends]) })
])
type Element = typeof Element.Type

export const fold = (nodeIds: ReadonlyArray<NodeId>): Replicated.Mergeable<OrderedLists, Item, Element> => ({
  initial: { topics: Topics.empty, order: LamportOrder.initial },

  item: Item,
  apply: ({ order, topics }, item, log) => {
    if (typeof item === "number") {
      return { topics, order: LamportOrder.observe(order, log, item) }
    }
    const [tick, appends] = item
    return {
      topics: putAll(topics, LamportOrder.position(nodeIds, log.node, tick), appends),
      order: LamportOrder.observe(order, log, tick + 1)
    }
  },
  settle: ({ order, topics }, logs) => ({ topics, order: LamportOrder.settle(order, logs) }),
  // A node without appends of its own still has to send its watermark, or the horizon would stop.
  atFlush: { isWanted: ({ order }, log) => LamportOrder.isWatermarkDue(order, log), make: ({ order }) => order.clock },

  element: Element,
  snapshot: ({ order, topics }) => [
    ...Topics.snapshot(topics).flatMap((record) => (isList(record) ? [{ seen: record }] : [])),
    ...LamportOrder.snapshot(order).map((watermark) => ({ promise: watermark }))
  ],
  merge: (state, elements) => elements.reduce(mergeElement, state)
})

const mergeElement = ({ order, topics }: OrderedLists, element: Element): OrderedLists => {
  if ("promise" in element) {
    return { topics, order: LamportOrder.merge(order, element.promise) }
  }
  if ("waiting" in element) {
    return { order, topics: putAll(topics, ...element.waiting) }
  }
  // The fields in a stored key's text may be in any order.
  const [text, offset, value] = element.seen
  return { order, topics: Topics.put(topics, canonicalText(parseJson(text) as Schema.Json), offset, value) }
}

const putAll = (topics: Topics.Topics, position: number, appends: Appends): Topics.Topics =>
  appends.reduce(
    (all, [key, element], index) => Topics.put(all, canonicalText(key), position * maxAppends + index, element),
    topics
  )
