/**
 * The three key-value stores that Maelstrom offers to nodes, as services. A solution uses one through a `Collection`.
 *
 * - {@link LinKv}: linearizable. Each operation takes effect at one instant between its request and its reply.
 * - {@link SeqKv}: sequentially consistent. All operations have one order, which respects the order of each client's
 *   requests. A client may read arbitrarily old values until it writes.
 * - {@link LwwKv}: the last write of a key wins, and other writes are lost. Each request goes to one of two replicas,
 *   which Maelstrom 0.2.4 never merges, so a read can miss a write for ever.
 *
 * From Maelstrom's `doc/services.md` and `service.clj`.
 */
import { Context, Effect, Layer, type Tracer } from "effect"
import * as Collection from "./Collection.ts"
import { Node } from "../Node.ts"
import * as Store from "./Store.ts"

/**
 * The linearizable store, `lin-kv`: a read returns the last write. Use it for decisions on which nodes must agree, such
 * as the order of appends to a log, by compare-and-set.
 *
 * ```ts
 * const logs = (yield* LinKv).collection({ key: Schema.String, value: Schema.Array(Schema.Int) })
 * yield* logs.update("k", Option.match({ onNone: () => [1], onSome: (log) => [...log, 1] }))
 * ```
 */
export class LinKv extends Context.Service<LinKv, Kv>()("glomers/services/Kv/LinKv") {
  /** Calls Maelstrom's service `lin-kv` over the node's network. */
  static readonly layer = Layer.effect(LinKv, ofService("lin-kv"))

  /**
   * A store in this process's memory, for tests and for single nodes. All programs that share the built layer share the
   * store. A simulation builds it for each node that it starts, so it starts empty.
   */
  static readonly layerMemory = Layer.effect(LinKv, inMemory("lin-kv"))
}

/**
 * The sequentially consistent store, `seq-kv`: a node that has not written recently may read old values forever. Use it
 * for data that one node writes and others may read late. A node that needs the newest value writes something first.
 *
 * ```ts
 * const totals = (yield* SeqKv).collection({ key: NodeId, value: Schema.Int })
 * yield* totals.write(node.id, 42)
 * const theirs = yield* totals.readOption(peer)
 * ```
 */
export class SeqKv extends Context.Service<SeqKv, Kv>()("glomers/services/Kv/SeqKv") {
  /** Calls Maelstrom's service `seq-kv` over the node's network. */
  static readonly layer = Layer.effect(SeqKv, ofService("seq-kv"))

  /** A store in this process's memory, see {@link LinKv.layerMemory}. Its reads are never stale. */
  static readonly layerMemory = Layer.effect(SeqKv, inMemory("seq-kv"))
}

/**
 * The store in which the last writer wins, `lww-kv`: an acknowledged write may be lost to a concurrent one, and a
 * read may miss any write. Use it for data that may be lost, or for values that never change.
 *
 * In Maelstrom 0.2.4, a read can miss a write for ever. Each request goes to one of two replicas at random, and those
 * replicas are never merged. So repeat a read that finds no key, as `challenges/append/datomic.ts` does.
 */
export class LwwKv extends Context.Service<LwwKv, Kv>()("glomers/services/Kv/LwwKv") {
  /** Calls Maelstrom's service `lww-kv` over the node's network. */
  static readonly layer = Layer.effect(LwwKv, ofService("lww-kv"))

  /** A store in this process's memory, see {@link LinKv.layerMemory}. It loses no write. */
  static readonly layerMemory = Layer.effect(LwwKv, inMemory("lww-kv"))
}

/** A key-value service. */
export interface Kv {
  /** Returns a typed view of the store. */
  collection<K, V>(options: Collection.Options<K, V>): Collection.Collection<K, V>
}

/** Makes a key-value service from another database. Its tracing spans begin with `name` and have these attributes. */
export const fromStore = (name: string, store: Store.Store, attributes: Tracer.SpanOptions["attributes"] = {}): Kv =>
  make(name, Store.countingWrites(Store.followingSchedules(name, store)), attributes)

function ofService(name: string): Effect.Effect<Kv, never, Node> {
  return Effect.map(Node, (node) => make(name, Store.ofService(node, name), { node: node.id }))
}

function inMemory(name: string): Effect.Effect<Kv> {
  return Effect.map(Store.inMemory, (store) => make(name, Store.countingWrites(store), {}))
}

const make = (name: string, store: Store.Store, attributes: Tracer.SpanOptions["attributes"]): Kv => ({
  collection: (options) => Collection.make(name, store, attributes, options)
})
