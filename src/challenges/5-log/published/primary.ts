/**
 * Logs in a store, with a fixed primary: only the first node writes, and the others forward `send` and `commit_offsets`
 * to it. Every node answers `poll` and `list_committed_offsets` by reading the store itself.
 *
 * After emilioziniades/gossip-gloomers, 5b. Nothing that was acknowledged is lost, and polls work without the primary.
 * Sends do not: there is no other primary. A log is one value, which is sent to the store and back as a whole, so the
 * traffic of a log grows with the square of its length. If the network repeats a send, its record is appended twice.
 *
 * In the same author's 5c, committed offsets are in `seq-kv`, as they need no real-time order. That saves nothing, and
 * loses a guarantee: only the primary writes there, so all other nodes may read old offsets forever. The smallest run
 * has three requests to the second node, which acknowledges a commit and then does not list it. Its consumer reads
 * records twice.
 */
import { Array, Effect, HashMap, type Layer, Option, Ref, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import type { RpcError } from "../../../protocol/RpcError.ts"
import type { RpcServer } from "../../../protocol/Rpcs.ts"
import { Kafka, Offset } from "../../../protocol/WorkloadCalls.ts"
import { type Collection, type Kv, LinKv, type SeqKv } from "../../../services/Kv.ts"
import { Node } from "../../../services/Node.ts"
import * as Poll from "../Poll.ts"

/** Stores records in `lin-kv`, and committed offsets in the given store. */
export const layer = <Store extends LinKv | SeqKv>(
  commitStore: Effect.Effect<Kv, never, Store>
): Layer.Layer<never, never, RpcServer | Node | LinKv | Store> =>
  Kafka.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const primary = node.nodeIds[0]
      const logs = (yield* LinKv).collection({ key: Key, value: Schema.Array(Json) })
      const commits = (yield* commitStore).collection({ key: Key, value: Offset })
      const updateLog = yield* makeUpdate(logs)
      const updateCommit = yield* makeUpdate(commits)

      return {
        send: (request) =>
          node.id === primary
            ? Effect.map(
                updateLog(["log", request.key], (log = []) => [...log, request.msg]),
                ({ length }) => ({ offset: length - 1 })
              )
            : node.call(Kafka.send, primary, request),
        commit_offsets: (request) =>
          node.id === primary
            ? Effect.as(
                Effect.forEach(
                  Object.entries(request.offsets),
                  ([key, offset]) => updateCommit(["committed", key], (committed = 0) => Math.max(committed, offset)),
                  together
                ),
                {}
              )
            : node.call(Kafka.commit_offsets, primary, request),
        poll: ({ offsets }) =>
          Effect.map(readAll(logs, "log", Object.keys(offsets)), (read) => ({
            msgs: Poll.limit(
              read.map(([key, log]) => [key, log.map((record, i) => [i, record] as const).slice(offsets[key])])
            )
          })),
        list_committed_offsets: ({ keys }) =>
          Effect.map(readAll(commits, "committed", keys), (read) => ({ offsets: Object.fromEntries(read) }))
      }
    })
  )

const Key = Schema.Tuple([Schema.Literals(["log", "committed"]), Schema.String])

/** The values that are stored, with their keys. */
const readAll = <V>(values: Collection<typeof Key.Type, V>, kind: (typeof Key.Type)[0], keys: ReadonlyArray<string>) =>
  Effect.map(
    Effect.forEach(
      keys,
      (key) =>
        Effect.map(
          values.readOption([kind, key]),
          Option.map((value) => [key, value] as const)
        ),
      together
    ),
    Array.getSomes
  )

/**
 * Returns a function that updates a value by compare-and-set from the last value that this node wrote. It reads the
 * value only if that fails, as after a restart.
 */
const makeUpdate = Effect.fnUntraced(function* <V>(values: Collection<typeof Key.Type, V>) {
  const written = yield* Ref.make(HashMap.empty<string, V>())
  return Effect.fnUntraced(function* (key: typeof Key.Type, next: (current?: V) => V): Effect.fn.Return<V, RpcError> {
    const readAndUpdate = values.update(key, (current) => next(Option.getOrUndefined(current)))
    const stored = yield* Option.match(HashMap.get(yield* Ref.get(written), key[1]), {
      onNone: () => readAndUpdate,
      onSome: (known) => {
        const value = next(known)
        return Effect.catchTag(
          Effect.as(values.cas(key, known, value), value),
          "PreconditionFailed",
          () => readAndUpdate
        )
      }
    })
    yield* Ref.update(written, HashMap.set(key[1], stored))
    return stored
  })
})

const together = { concurrency: "unbounded" } as const
