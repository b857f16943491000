/**
 * A linearizable store over Raft, as in Maelstrom's guide: every node has all keys, and one replicated log decides the
 * order of writes.
 *
 * Why it is correct: a write or a compare-and-set is a command of the log. It takes effect once a majority has it, at
 * one place in the order in which all nodes apply commands, and only once, however often it is sent. A read is answered
 * from a node's own copy, once the copy contains everything that was committed when the request arrived. The leader
 * reports that position after it has confirmed that it still is the leader.
 *
 * Cost with n nodes: 2 (n − 1) messages for a write, and three more if the client's node is not the leader. A read
 * costs the same, or with `leases` two messages, and none at the leader. An idle cluster sends some 8 (n − 1) pairs of
 * heartbeats a second.
 *
 * Not guaranteed: a reply without a majority, or during an election, which takes about a second. With `leases`, reads
 * are linearizable only if no clock runs 10 % faster than another. A node survives a crash only with `Durability`
 * `synced`: otherwise it forgets its vote and the entries that it has acknowledged.
 */
import { Effect, Equal, MutableHashMap, Option, Result, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { KeyValue } from "../../protocol/Services.ts"
import { KeyDoesNotExist, PreconditionFailed, type RpcError } from "../../protocol/RpcError.ts"
import * as Raft from "../../services/raft/Raft.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"

/** Confirms reads by read index, or by leases. */
export const layer = (reads: "read index" | "leases"): NodeLayer =>
  KeyValue.toLayer(
    Effect.gen(function* () {
      /** Keys are JSON, compared by content. */
      let values = MutableHashMap.empty<Schema.Json, Schema.Json>()
      const raft = yield* Raft.make({
        name: "lin-kv",
        hasLeases: reads === "leases",
        command: Command,
        apply: ({ creates = false, from, key, value }): Result.Result<{}, RpcError> => {
          const current = MutableHashMap.get(values, key)
          if (from !== undefined && Option.isNone(current) && !creates) {
            return Result.fail(new KeyDoesNotExist({ text: "key does not exist" }))
          }
          if (from !== undefined && Option.isSome(current) && !Equal.equals(current.value, from)) {
            return Result.fail(new PreconditionFailed({ text: "the current value is another" }))
          }
          MutableHashMap.set(values, key, value)
          return Result.succeed({})
        },
        element: Schema.Tuple([Json, Json]),
        take: () => [...values],
        restore: (elements) => {
          values = MutableHashMap.fromIterable(elements)
        }
      })
      return {
        read: Effect.fnUntraced(function* ({ key }) {
          yield* raft.upToDate
          const value = MutableHashMap.get(values, key)
          return Option.isSome(value)
            ? { value: value.value }
            : yield* new KeyDoesNotExist({ text: "key does not exist" })
        }),
        write: ({ key, value }) => Effect.flatMap(raft.submit({ key, value }), Effect.fromResult),
        cas: ({ create_if_not_exists, from, key, to }) =>
          Effect.flatMap(
            raft.submit({ key, from, value: to, creates: create_if_not_exists === true }),
            Effect.fromResult
          )
      }
    })
  )

/** Writes a value. With `from`, a compare-and-set, which may create the key. */
const Command = Schema.Struct({
  key: Json,
  value: Json,
  from: Schema.optionalKey(Json),
  creates: Schema.optionalKey(Schema.Boolean)
})
