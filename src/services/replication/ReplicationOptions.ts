/** The options of `Replication.make`: an application's items, policies and callbacks. */
import type { Schema } from "effect"
import type { Origin } from "../shared/Incarnation.ts"
import type * as Flush from "./Flush.ts"
import type * as RepairPolicy from "./RepairPolicy.ts"
import type { Topology } from "./Topology.ts"

export type { Origin } from "../shared/Incarnation.ts"

/** How the application's state is transferred to a node that lacks items which are no longer kept. */
export interface Snapshots<S> {
  /** A small part of the state, such as one value, one register or one total. */
  readonly element: Schema.Codec<S, Schema.Json>
  /** The whole state, including everything that was delivered and appended here. */
  readonly take: () => ReadonlyArray<S>
  /** Merges a state into this node's, which must be a join semilattice: duplicates and old elements change nothing. */
  readonly merge: (elements: ReadonlyArray<S>) => void
}

/**
 * An item that a node appends just before a flush if its peers still need it then, such as a watermark. Other items
 * that were appended in the meantime can make it unnecessary.
 */
export interface AtFlush<A> {
  /** Whether this node's log needs such an item. If so, a flush is scheduled. Called after every event. */
  readonly isWanted: (log: Origin) => boolean
  /** The item to append. Also called after a node has opened a new log, so all nodes learn of that log soon. */
  readonly make: (log: Origin) => A
}

export interface Options<A, S = never> {
  /** Distinguishes the messages of several replicated logs. */
  readonly name: string
  /** The schema of items. A peer's item that does not match is logged and skipped. */
  readonly item: Schema.Codec<A, Schema.Json>
  /** The nodes that new items are pushed to. */
  readonly topology: Topology
  /** When new items are pushed. */
  readonly flush: Flush.Flush
  /** When lost items are requested again. `RepairPolicy.standard` by default. */
  readonly repair?: RepairPolicy.RepairPolicy
  /**
   * Receives each item of another node once, and those that this node appended before it restarted; the items of one
   * log in their order. Must not wait. A returned text is logged as the reason why the item was rejected.
   */
  readonly deliver: (item: A, origin: Origin) => unknown
  /** Delivered in place of a peer's item that is skipped, for an application that counts the items of each log. */
  readonly placeholder?: A
  /** Receives each item that this node appends, once the item has proved to match its schema. Must not wait. */
  readonly appended?: (item: A, origin: Origin) => void
  /** Without snapshots, all items are kept forever. */
  readonly snapshots?: Snapshots<S>
  /** Called when all nodes have all items of a closed log. */
  readonly retire?: (origin: Origin) => void
  /**
   * Called when all nodes agree that these are their current logs, and no item of an earlier log can arrive anywhere.
   * Called again after a node has restarted. Requires `snapshots`.
   */
  readonly settle?: (logs: ReadonlyArray<Origin>) => void
  readonly atFlush?: AtFlush<A>
  /**
   * If true, and `Durability` is `synced`, peers see an item only once it is on the disk. Needed if a node must not
   * reuse a sequence number that peers have seen.
   */
  readonly outputCommit?: boolean
}
