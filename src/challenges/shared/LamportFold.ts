/**
 * Replicated logs whose records have their positions in a `LamportOrder`: the state of both `leaderless` strategies.
 * A strategy says what its items do to the logs. This module adds the watermarks, and starts the node.
 */
import { Effect, Predicate, Schema, type Scope } from "effect"
import { Durability, Node, type NodeId, type RpcError, type StorageError } from "../../index.ts"
import { Replicated, type Replication } from "../../replication.ts"
import * as LamportOrder from "./LamportOrder.ts"
import * as Startup from "./Startup.ts"
import * as Ticks from "./Ticks.ts"
import * as Topics from "./Topics.ts"

export interface State {
  /** All records that have arrived. Clients may see only those below the horizon, where `order` is final. */
  readonly topics: Topics.Topics
  readonly order: LamportOrder.LamportOrder
}

/** The part that a strategy defines: its items and its snapshots, both without watermarks. */
export interface Contents<Item extends object, Element> {
  readonly item: Schema.Codec<Item, Schema.Json>
  /** The Lamport tick of an item. Undefined for an item that has no position in the order, such as a commit. */
  readonly tickOf: (item: Item) => number | undefined
  readonly apply: (topics: Topics.Topics, item: Item, node: NodeId) => Topics.Topics
  readonly element: Schema.Codec<Element, Schema.Json>
  readonly snapshot: (topics: Topics.Topics) => ReadonlyArray<Element>
  readonly merge: (topics: Topics.Topics, element: Element) => Topics.Topics
}

/** A node's replica of the logs. */
export interface Replica<Item> {
  readonly shared: Replicated.Shared<State, Item | number>
  /** Waits until a starting node has caught up with its peers, or has recovered its watermarks from its disk. */
  readonly caughtUp: Effect.Effect<void, RpcError.TemporarilyUnavailable>
  /** Appends an item with the next tick of the Lamport clock. The caller must first wait for `caughtUp`. */
  readonly atNextTick: Ticks.AtNextTick<State, Item | number>
  /** The position below which all records have arrived, and may be shown. `own` is the log that this node writes. */
  horizon(state: State, own: Replication.Origin): number
}

/** Joins the replication of the logs called `name`. An incarnation begins at the tick `maxFirstTick` at the latest. */
export const open = Effect.fnUntraced(function* <Item extends object, Element>(
  name: string,
  contents: Contents<Item, Element>,
  maxFirstTick?: number
): Effect.fn.Return<Replica<Item>, StorageError, Replicated.Gossip | Scope.Scope> {
  const { nodeIds } = yield* Node
  const isSynced = (yield* Durability) === "synced"
  const shared = yield* Replicated.gossip(name, fold(contents), { outputCommit: true })
  const caughtUp = yield* Startup.begin(shared.caughtUp)
  // The node tries to catch up before it answers `init`, since a partition may begin once all nodes have answered.
  yield* Effect.ignore(caughtUp)
  return {
    shared,
    caughtUp,
    atNextTick: yield* Ticks.make(shared, maxFirstTick),
    // Without `own`, this node's last watermark counts instead of its clock. A journal keeps only the watermarks.
    horizon: ({ order }, own) => LamportOrder.horizon(order, nodeIds, isSynced ? undefined : own)
  }
})

/** A watermark as an element of a snapshot. The field cannot be renamed, because stored journals contain it. */
const Promised = Schema.Struct({ promise: LamportOrder.Watermark })
type Promised = typeof Promised.Type

const isPromised = (element: unknown): element is Promised => Predicate.hasProperty(element, "promise")

/** Extends a strategy's fold with watermarks. In a node's log, an item that is a plain number is a watermark. */
export const fold = <Item extends object, Element>(
  contents: Contents<Item, Element>
): Replicated.Mergeable<State, Item | number, Element | Promised> => ({
  initial: { topics: Topics.empty, order: LamportOrder.initial },

  item: Schema.Union([contents.item, LamportOrder.Tick]),
  apply: ({ order, topics }, item, log) => {
    if (typeof item === "number") {
      return { topics, order: LamportOrder.observe(order, log, item) }
    }
    const tick = contents.tickOf(item)
    return {
      topics: contents.apply(topics, item, log.node),
      order: tick === undefined ? order : LamportOrder.observe(order, log, tick + 1)
    }
  },
  settle: ({ order, topics }, logs) => ({ topics, order: LamportOrder.settle(order, logs) }),
  // A node without records of its own still has to send its watermark, or the horizon would stop.
  atFlush: { isWanted: ({ order }, log) => LamportOrder.isWatermarkDue(order, log), make: ({ order }) => order.clock },

  element: Schema.Union([contents.element, Promised]),
  snapshot: ({ order, topics }) => [
    ...contents.snapshot(topics),
    ...LamportOrder.snapshot(order).map((watermark) => ({ promise: watermark }))
  ],
  merge: (state, elements) =>
    elements.reduce(
      ({ order, topics }: State, element) =>
        isPromised(element)
          ? { topics, order: LamportOrder.merge(order, element.promise) }
          : { order, topics: contents.merge(topics, element) },
      state
    )
})
