/** The replicated state of `leaderless`, as a fold: records at their positions in a `LamportOrder`, and commits. */
import { Schema } from "effect"
import { isList, Json, type NodeId, Offset, Offsets } from "../../protocol/index.ts"
import { Incarnation } from "../../services/index.ts"
import type { Replicated } from "../../services/replication/index.ts"
import * as LamportOrder from "../shared/LamportOrder.ts"
import * as Topics from "../shared/Topics.ts"

export interface OrderedTopics {
  /** All records that have arrived. Only those below the horizon of `order` may be shown. */
  readonly topics: Topics.Topics
  readonly order: LamportOrder.LamportOrder
}

/** An item of a node's log: a record with its key and tick, a watermark, or committed offsets. */
const Item = Schema.Union([Schema.Tuple([Schema.String, LamportOrder.Tick, Json]), LamportOrder.Tick, Offsets])
export type Item = typeof Item.Type

/**
 * An element of a snapshot: a record with its key and offset, a watermark (stored as `promise`), or committed offsets.
 * A stored journal may also have `since`, which is ignored.
 */
const Element = Schema.Union([
  Schema.Tuple([Schema.String, Offset, Json]),
  Schema.Struct({ promise: LamportOrder.Watermark }),
  Schema.Struct({ committed: Offsets }),
  Schema.Struct({ since: Incarnation.Incarnation })
])
type Element = typeof Element.Type

export const fold = (nodeIds: ReadonlyArray<NodeId>): Replicated.Mergeable<OrderedTopics, Item, Element> => ({
  initial: { topics: Topics.empty, order: LamportOrder.initial },

  item: Item,
  apply: ({ order, topics }, item, log) => {
    if (isList(item)) {
      const [key, tick, record] = item
      return {
        topics: Topics.put(topics, key, LamportOrder.position(nodeIds, log.node, tick), record),
        order: LamportOrder.observe(order, log, tick + 1)
      }
    }
    return typeof item === "number"
      ? { topics, order: LamportOrder.observe(order, log, item) }
      : { topics: Topics.commit(topics, item), order }
  },
  settle: ({ order, topics }, logs) => ({ topics, order: LamportOrder.settle(order, logs) }),
  // A node without records of its own still has to send its watermark, or the horizon would stop.
  atFlush: { isWanted: ({ order }, log) => LamportOrder.isWatermarkDue(order, log), make: ({ order }) => order.clock },

  element: Element,
  snapshot: ({ order, topics }) => [
    ...Topics.snapshot(topics).map((element) => (isList(element) ? element : { committed: element })),
    ...LamportOrder.snapshot(order).map((watermark) => ({ promise: watermark }))
  ],
  merge: (state, elements) => elements.reduce(mergeElement, state)
})

const mergeElement = (state: OrderedTopics, element: Element): OrderedTopics => {
  if ("promise" in element) {
    return { ...state, order: LamportOrder.merge(state.order, element.promise) }
  }
  if ("since" in element) {
    return state
  }
  return { ...state, topics: Topics.merge(state.topics, isList(element) ? element : element.committed) }
}
