/**
 * Logs in a store, with a fixed primary: only the first node writes, and the others forward `send` and `commit_offsets`
 * to it. Every node answers `poll` and `list_committed_offsets` by reading the store itself.
 *
 * After emilioziniades/gossip-gloomers, 5b. Nothing that was acknowledged is lost, and polls work without the primary.
 * Sends do not, since no node takes over. A log is one value, which is sent to the store and back as a whole, so the
 * traffic of a log grows with the square of its length. If the network repeats a send, its record is appended twice.
 *
 * In the same author's 5c, committed offsets are in `seq-kv`, as they need no real-time order. That saves nothing, and
 * loses a guarantee: only the primary writes there, so all other nodes may read old offsets forever. The smallest run
 * has three requests to the second node, which acknowledges a commit and then does not list it. Its consumer reads
 * records twice.
 */
import { Array, Effect, HashMap, type Layer, Option, Ref, Schema } from "effect"
import { type Kv, LinKv, Node, RpcError, type RpcServer, type SeqKv } from "../../../index.ts"
import { Json, Kafka, Offset, type Offsets } from "../../../protocol.ts"
import { NodeLimits } from "../../../internal.ts"
import type { Entry } from "../../shared/OffsetTree.ts"
import * as Poll from "../../shared/Poll.ts"

/** A request reads or writes at most this many keys at a time. */
const sizes = { callsOfRequest: 1_000 }

/** Stores records in `lin-kv`, and committed offsets in the given store. */
export const layer = <Store extends LinKv | SeqKv>(
  commitStore: Effect.Effect<Kv, never, Store>
): Layer.Layer<never, never, RpcServer | Node | LinKv | Store> =>
  Kafka.toLayer(
    Effect.gen(function* () {
      const limits = (yield* NodeLimits).including(sizes)
      const node = yield* Node
      const [primary] = node.nodeIds
      const isPrimary = node.id === primary
      const logs = yield* makeTable(yield* LinKv, "log", Schema.Array(Json))
      const commits = yield* makeTable(yield* commitStore, "committed", Offset)

      const append = Effect.fnUntraced(function* (key: string, record: Schema.Json) {
        const records = yield* logs.update(key, (earlier = []) => [...earlier, record])
        return { offset: records.length - 1 }
      })

      const commit = Effect.fnUntraced(function* (offsets: Offsets) {
        yield* Effect.forEach(
          Object.entries(offsets),
          ([key, offset]) => commits.update(key, (committed = 0) => Math.max(committed, offset)),
          { concurrency: limits.callsOfRequest }
        ).pipe(
          // The store may have applied the offsets of other logs, so the error must not be definite.
          Effect.mapError((error) => (error.definite ? new RpcError.Crash({ text: error.text }) : error))
        )
        return {}
      })

      return {
        send: ({ key, msg }) => (isPrimary ? append(key, msg) : node.call(Kafka.send, primary, { key, msg })),
        commit_offsets: ({ offsets }) =>
          isPrimary ? commit(offsets) : node.call(Kafka.commit_offsets, primary, { offsets }),
        poll: Effect.fnUntraced(function* ({ offsets }) {
          const stored = yield* logs.readAll(Object.keys(offsets))
          const polled = stored.map(([key, records]) => [key, withOffsets(records).slice(offsets[key])] as const)
          return { msgs: Poll.limit(limits, offsets, polled) }
        }),
        list_committed_offsets: ({ keys }) =>
          Effect.map(commits.readAll(keys), (stored) => ({ offsets: Object.fromEntries(stored) }))
      }
    })
  )

const withOffsets = (records: ReadonlyArray<Schema.Json>): ReadonlyArray<Entry> =>
  records.map((record, offset) => [offset, record])

/** A table in the store with one value for each log. Only the primary writes it. */
interface Table<V> {
  /** Reads the stored records or the committed offset of several logs at once. Absent keys are left out. */
  readAll(keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<readonly [key: string, value: V]>, RpcError>
  /**
   * Changes a value by compare-and-set from the last value that this node wrote, and returns the new value. It reads
   * the value only if that fails, or after a restart.
   */
  update(key: string, change: (current?: V) => V): Effect.Effect<V, RpcError>
}

/** The errors which mean that the store no longer has the last value that this node wrote. */
const staleValue = ["PreconditionFailed", "KeyDoesNotExist"] as const

const makeTable = Effect.fnUntraced(function* <V>(
  kv: Kv,
  name: string,
  value: Schema.Codec<V, Schema.Json>
): Effect.fn.Return<Table<V>> {
  const limits = (yield* NodeLimits).including(sizes)
  const store = kv.collection({ key: Schema.Tuple([Schema.String, Schema.String]), value })
  const written = yield* Ref.make(HashMap.empty<string, V>())

  const read = Effect.fnUntraced(function* (key: string) {
    return Option.map(yield* store.readOption([name, key]), (stored) => [key, stored] as const)
  })
  const compareAndSet = (key: string, from: V, to: V) => Effect.as(store.cas([name, key], from, to), to)

  return {
    readAll: (keys) => Effect.map(Effect.forEach(keys, read, { concurrency: limits.callsOfRequest }), Array.getSomes),
    update: Effect.fnUntraced(function* (key, change) {
      const readAndUpdate = store.update([name, key], (current) => change(Option.getOrUndefined(current)))
      const stored = yield* Option.match(HashMap.get(yield* Ref.get(written), key), {
        onNone: () => readAndUpdate,
        onSome: (last) => Effect.catchTag(compareAndSet(key, last, change(last)), staleValue, () => readAndUpdate)
      })
      yield* Ref.update(written, HashMap.set(key, stored))
      return stored
    })
  }
})
