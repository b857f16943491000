/**
 * The replicated state of the strategy `replicated`, as a fold: records at the offsets that their owners have assigned,
 * and commits. The items of a restarted node are applied after the items of its earlier incarnations.
 */
import { HashMap, HashSet, Option, Schema, SchemaTransformation } from "effect"
import { Json, Offset, Offsets } from "../../../protocol.ts"
import { CausalOrder, Replicated, type Replication } from "../../../replication.ts"
import { isList } from "../../../internal.ts"
import * as Topics from "../../shared/Topics.ts"

/** The applied records and commits, and the items that still wait for items of an earlier incarnation. */
export type State = CausalOrder.Causal<OwnedTopics, Item>

interface OwnedTopics {
  readonly topics: Topics.Topics
  /**
   * The offset of every forwarded send, by its id. No id is forgotten, because a duplicate may arrive at any time. An
   * id is added only together with its record, so there are never more ids than records.
   */
  readonly forwarded: HashMap.HashMap<string, number>
  /** The keys of the logs to which this node has appended since it started. Snapshots leave this set out. */
  readonly continued: HashSet.HashSet<string>
}

/** Either committed offsets, or a record with its key, its offset and, if it was forwarded, the id of its send. */
const Change = Schema.Union([
  Schema.Tuple([Schema.String, Offset, Json]),
  Schema.Tuple([Schema.String, Offset, Json, Schema.String]),
  Offsets
])
type Change = typeof Change.Type

/** A change (stored as `news`), and in `after` the items of its node's earlier incarnations that must precede it. */
const Item = Schema.Struct({ after: CausalOrder.After, news: Change })
export type Item = typeof Item.Type

/** A record for the log `key`. A send has an id if it was forwarded, because it may then arrive several times. */
export interface Send {
  readonly key: string
  readonly record: Schema.Json
  readonly id?: string
}

/**
 * Returns the offset of a send, and the item that appends its record. A repeated send gets its first offset and no
 * item. The first record that this incarnation appends to a log skips `gap` offsets.
 */
export const append = (
  order: State,
  log: Replication.Origin,
  { id, key, record }: Send,
  gap: number
): Replicated.Decision<number, Item> => {
  const { continued, forwarded, topics } = order.state
  const known = id === undefined ? Option.none() : HashMap.get(forwarded, id)
  if (Option.isSome(known)) {
    return [known.value, Option.none()]
  }
  const offset = Topics.nextOffset(topics, key) + (HashSet.has(continued, key) ? 0 : gap)
  return [offset, Option.some(itemOf(order, log, id === undefined ? [key, offset, record] : [key, offset, record, id]))]
}

/** The item that commits these offsets. None if all of them are already committed. */
export const commit = (order: State, log: Replication.Origin, offsets: Offsets): Option.Option<Item> =>
  Option.map(Topics.uncommitted(order.state.topics, offsets), (change) => itemOf(order, log, change))

/** Wraps a change as the next item of this node's log, ordered after the items of its earlier incarnations. */
const itemOf = (order: State, log: Replication.Origin, change: Change): Item => ({
  after: CausalOrder.causes(order, log).filter(([node]) => node === log.node),
  news: change
})

const applyChange = (state: OwnedTopics, change: Change, isOwn: boolean): OwnedTopics => {
  if (!isList(change)) {
    return { ...state, topics: Topics.commit(state.topics, change) }
  }
  const [key, offset, record, id] = change
  return {
    topics: Topics.put(state.topics, key, offset, record),
    forwarded: id === undefined ? state.forwarded : HashMap.set(state.forwarded, id, offset),
    continued: isOwn ? HashSet.add(state.continued, key) : state.continued
  }
}

/** A schema for values of `schema` that are sent and stored in the more compact form `short`. */
const storedAs = <A, Short>(
  schema: Schema.Codec<A, unknown>,
  short: Schema.Codec<Short, Schema.Json>,
  conversion: { readonly decode: (short: Short) => A; readonly encode: (value: A) => Short }
): Schema.Codec<A, Schema.Json> =>
  short.pipe(Schema.decodeTo(Schema.toType(schema), SchemaTransformation.transform(conversion)))

/** The stored form of an item. Nearly every item has no causes, and is then stored as its change alone. */
const StoredItem = Schema.Union([
  storedAs(Schema.Struct({ after: Schema.Tuple([]), news: Change }), Change, {
    decode: (news) => ({ after: [] as const, news }),
    encode: ({ news }) => news
  }),
  Item
])

/** An element of a snapshot: a record or commit, or the id of a forwarded send with its offset. */
const Element = Schema.Union([
  storedAs(Schema.TaggedStruct("Change", { change: Change }), Change, {
    decode: (change) => ({ _tag: "Change" as const, change }),
    encode: ({ change }) => change
  }),
  storedAs(
    Schema.TaggedStruct("Forwarded", { id: Schema.String, offset: Offset }),
    Schema.Tuple([Schema.String, Offset]),
    {
      decode: ([id, offset]) => ({ _tag: "Forwarded" as const, id, offset }),
      encode: ({ id, offset }) => [id, offset] as const
    }
  )
])
type Element = typeof Element.Type

/** The snapshot element of `CausalOrder`. It is stored inside a one-element list, to tell it from other elements. */
const OrderElement = storedAs(CausalOrder.Element(Item), Schema.Tuple([CausalOrder.Element(Item)]), {
  decode: ([element]) => element,
  encode: (element) => [element] as const
})

const mergeElement = (state: OwnedTopics, element: Element): OwnedTopics =>
  element._tag === "Change"
    ? applyChange(state, element.change, false)
    : { ...state, forwarded: HashMap.set(state.forwarded, element.id, element.offset) }

export const fold = Replicated.mergeable({
  ...CausalOrder.ordered<OwnedTopics, Item, Element>({
    initial: { topics: Topics.empty, forwarded: HashMap.empty(), continued: HashSet.empty() },
    item: StoredItem,
    placeholder: { after: [], news: {} },
    apply: (state, { news }, { isOwn }) => applyChange(state, news, isOwn),
    element: Element,
    snapshot: ({ forwarded, topics }) => [
      ...Topics.snapshot(topics).map((change): Element => ({ _tag: "Change", change })),
      ...Array.from(forwarded, ([id, offset]): Element => ({ _tag: "Forwarded", id, offset }))
    ],
    merge: (state, elements) => elements.reduce(mergeElement, state)
  }),
  element: Schema.Union([Element, OrderElement])
})
