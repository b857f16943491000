/**
 * A linearizable store over Raft, as in Maelstrom's guide: every node has all keys, and one replicated log decides the
 * order of writes.
 *
 * Why it is correct: a write or a compare-and-set is a command of the log. It takes effect once a majority has it, at
 * one position in the order in which all nodes apply commands, and only once, however often it is sent. A read is
 * answered from a node's own replica, once the replica contains everything that was committed when the request arrived.
 * The leader reports that position after a majority has confirmed that it still is the leader.
 *
 * Cost with n nodes: 2 (n − 1) messages for a request, and up to three more if the client's node is not the leader. An
 * idle cluster sends some 8 (n − 1) pairs of heartbeats a second.
 *
 * Not guaranteed: a reply without a majority, or during an election, which takes about a second. A node survives a
 * crash only with `Durability` `synced`: otherwise it forgets its vote and the entries that it has acknowledged.
 */
import { Effect, HashMap, type Layer, Option, Result, Schema } from "effect"
import { type Node, RpcError, type RpcServer, type Storage, type StorageError, type Timers } from "../../index.ts"
import { Json, type Key, keyOf } from "../../protocol.ts"
import { Raft } from "../../raft.ts"
import { ClientKeyValue } from "../../internal.ts"

/** The key-value store over Raft. With `hasLeases`, it is the strategy `leases`. */
export const layer = (options: {
  readonly hasLeases: boolean
}): Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> =>
  ClientKeyValue.toLayer(
    Effect.gen(function* () {
      const store = yield* Raft.replicate({
        ...options,
        name: "lin-kv",
        initial: empty,
        command: Command,
        apply,
        element: Entry,
        snapshot: HashMap.toValues,
        restore: (entries) => entries.reduce(set, empty)
      })
      const submit = (command: Command) => Effect.flatMap(store.submit(command), Effect.fromResult)
      return {
        read: Effect.fnUntraced(function* ({ key }) {
          const value = get(yield* store.get, key)
          return Option.isSome(value) ? { value: value.value } : yield* missing
        }),
        write: ({ key, value }) => submit({ key, value }),
        cas: ({ create_if_not_exists, from, key, to }) =>
          submit({ key, from, value: to, creates: create_if_not_exists === true })
      }
    })
  )

/** A write of `value`. With `from` it is a compare-and-set, which fails on a missing key unless `creates` is set. */
const Command = Schema.Struct({
  key: Json,
  value: Json,
  from: Schema.optionalKey(Json),
  creates: Schema.optionalKey(Schema.Boolean)
})
type Command = typeof Command.Type

const apply = (store: Store, { creates, from, key, value }: Command): readonly [Result.Result<{}, RpcError>, Store] => {
  const current = get(store, key)
  if (from !== undefined && Option.isNone(current) && !creates) {
    return [Result.fail(missing), store]
  }
  if (from !== undefined && Option.exists(current, (stored) => keyOf(stored) !== keyOf(from))) {
    return [Result.fail(new RpcError.PreconditionFailed({ text: "the current value is not the expected one" })), store]
  }
  return [Result.succeed({}), set(store, [key, value])]
}

const missing = new RpcError.KeyDoesNotExist({ text: "key does not exist" })

/** The entries of the store by key. Keys are JSON, and are compared by content. */
type Store = HashMap.HashMap<Key, Entry>

const Entry = Schema.Tuple([Json, Json])
type Entry = typeof Entry.Type

const empty: Store = HashMap.empty()

const get = (store: Store, key: Schema.Json): Option.Option<Schema.Json> =>
  Option.map(HashMap.get(store, keyOf(key)), ([, value]) => value)

const set = (store: Store, entry: Entry): Store => HashMap.set(store, keyOf(entry[0]), entry)
