/** Tells `LamportFold` how the strategy `leaderless` stores its data: records at their positions, and commits. */
import { Schema } from "effect"
import { Incarnation, type NodeId } from "../../index.ts"
import { Json, Offset, Offsets } from "../../protocol.ts"
import { isList } from "../../internal.ts"
import type * as LamportFold from "../shared/LamportFold.ts"
import * as LamportOrder from "../shared/LamportOrder.ts"
import * as Topics from "../shared/Topics.ts"

export const contents = (nodeIds: ReadonlyArray<NodeId>): LamportFold.Contents<Item, Element> => ({
  item: Item,
  tickOf: (item) => (isList(item) ? item[1] : undefined),
  apply: (topics, item, node) =>
    isList(item)
      ? Topics.put(topics, item[0], LamportOrder.position(nodeIds, node, item[1]), item[2])
      : Topics.commit(topics, item),

  element: Element,
  snapshot: (topics) => Topics.snapshot(topics).map((element) => (isList(element) ? element : { committed: element })),
  merge: (topics, element) =>
    "since" in element ? topics : Topics.merge(topics, isList(element) ? element : element.committed)
})

/** An item of a node's log: a record with its key and tick, or committed offsets. */
const Item = Schema.Union([Schema.Tuple([Schema.String, LamportOrder.Tick, Json]), Offsets])
type Item = typeof Item.Type

/**
 * An element of a snapshot: a record with its key and offset, or committed offsets. A stored journal may also have an
 * element with the field `since`, which is ignored.
 */
const Element = Schema.Union([
  Schema.Tuple([Schema.String, Offset, Json]),
  Schema.Struct({ committed: Offsets }),
  Schema.Struct({ since: Incarnation.Incarnation })
])
type Element = typeof Element.Type
