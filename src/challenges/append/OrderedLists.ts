/**
 * Tells `LamportFold` how `leaderless` stores lists: each list is a log, named by the canonical text of its key. The
 * transaction at a position owns the `maxAppends` offsets from `position × maxAppends` on.
 */
import { Chunk, Schema } from "effect"
import type { NodeId } from "../../index.ts"
import { Json, Offset } from "../../protocol.ts"
import { canonicalText, isList, maxAppends, parseJson } from "../../internal.ts"
import type * as LamportFold from "../shared/LamportFold.ts"
import * as LamportOrder from "../shared/LamportOrder.ts"
import * as Topics from "../shared/Topics.ts"
import * as Lists from "./Lists.ts"

export const contents = (nodeIds: ReadonlyArray<NodeId>): LamportFold.Contents<Item, Element> => ({
  item: Item,
  tickOf: ([tick]) => tick,
  apply: (topics, [tick, appends], node) => putAll(topics, LamportOrder.position(nodeIds, node, tick), appends),

  element: Element,
  snapshot: (topics) => Topics.snapshot(topics).flatMap((record) => (isList(record) ? [{ seen: record }] : [])),
  merge: (topics, element) => {
    if ("waiting" in element) {
      return putAll(topics, ...element.waiting)
    }
    // A stored key may list an object's fields in any order, so its text is made canonical again.
    const [text, offset, value] = element.seen
    return Topics.put(topics, canonicalText(parseJson(text) as Schema.Json), offset, value)
  }
})

/** Fills in the reads of a transaction with the appends of the transactions before the position `horizon`. */
export const read = (topics: Topics.Topics, txn: Lists.Transaction, horizon: number): Lists.Completion => {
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

/** The highest tick at which an incarnation may begin, so that offsets stay safe integers up to twice that tick. */
export const maxFirstTick = (nodeIds: ReadonlyArray<NodeId>): number =>
  Math.floor(Number.MAX_SAFE_INTEGER / maxAppends / nodeIds.length / 2)

/** The appends of a transaction in order, each as a pair of key and element. */
const Appends = Schema.Array(Schema.Tuple([Json, Json]))
type Appends = typeof Appends.Type

/** An item of a node's log: the appends of a transaction with its tick. */
const Item = Schema.Tuple([LamportOrder.Tick, Appends])
type Item = typeof Item.Type

/**
 * An element of a snapshot. The field names are part of stored journals.
 *
 * - `seen`: an element of a list, with its key's text and its offset.
 * - `waiting`: the appends of a whole transaction, with its position. Only older journals contain it.
 */
const Element = Schema.Union([
  Schema.Struct({ seen: Schema.Tuple([Schema.String, Offset, Json]) }),
  Schema.Struct({ waiting: Schema.Tuple([Offset, Appends]) })
])
type Element = typeof Element.Type

const putAll = (topics: Topics.Topics, position: number, appends: Appends): Topics.Topics =>
  appends.reduce(
    (all, [key, element], index) => Topics.put(all, canonicalText(key), position * maxAppends + index, element),
    topics
  )
