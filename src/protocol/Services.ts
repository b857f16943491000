/**
 * The services that every cluster has on its network: their calls and what they guarantee.
 *
 * From Maelstrom's `doc/services.md`. Our nodes use them through `services/kv`.
 */
import { Schema } from "effect"
import { Json, Value } from "./Json.ts"
import * as Rpc from "./Rpc.ts"
import * as Rpcs from "./Rpcs.ts"

/** The calls of a key-value store whose requests have keys and values of this schema. */
const keyValueCalls = (value: Schema.Codec<Schema.Json>) =>
  Rpcs.make(
    Rpc.make(
      "read",
      { request: { key: value }, reply: { value: Json } },
      {
        description: "Asks for the value of a key. Error 20 if the key does not exist.",
        request: { key: "sum" },
        reply: { value: 12 }
      }
    ),
    Rpc.make(
      "write",
      { request: { key: value, value } },
      { description: "Sets the value of a key, whether or not the key exists.", request: { key: "sum", value: 12 } }
    ),
    Rpc.make(
      "cas",
      {
        request: {
          key: value,
          from: value,
          to: value,
          create_if_not_exists: Schema.optionalKey(Schema.NullOr(Schema.Boolean))
        }
      },
      {
        description:
          "Compare and set: sets the value to `to` if it is `from`. Error 22 if it is not; error 20 if the key does not " +
          "exist, unless create_if_not_exists is true.",
        request: { key: "sum", from: 12, to: 15, create_if_not_exists: true }
      }
    )
  )

/** A key-value store for nodes: the calls of `lin-kv`, `seq-kv` and `lww-kv`. */
export const KeyValue = keyValueCalls(Json)

/** The key-value calls as clients send them in `lin-kv`. Their values are less deep, so a node can still wrap them. */
export const ClientKeyValue = keyValueCalls(Value)

/** The call of the timestamp oracle. */
export const Timestamp = Rpc.make(
  "ts",
  { reply: { ts: Schema.Int } },
  { description: "Asks for an integer greater than every one returned before this call began.", reply: { ts: 124 } }
)

/** The description of one of Maelstrom's services: its guarantee in words, and its calls. */
interface Service {
  readonly promise: string
  readonly calls: ReadonlyArray<Rpc.AnyRpc>
}

/** All services by name. */
export const services = {
  "lin-kv": {
    promise:
      "A linearizable key-value store: a read returns the last write. Use it, with cas, for what nodes must agree on.",
    calls: KeyValue.calls
  },
  "seq-kv": {
    promise:
      "A sequentially consistent key-value store: every node sees all changes in the same order, but its reads may be " +
      "stale until it changes a value itself. Writing the value that a key already has changes nothing.",
    calls: KeyValue.calls
  },
  "lww-kv": {
    promise:
      "An eventually consistent key-value store: of concurrent writes to a key the last one wins, and the others are lost.",
    calls: KeyValue.calls
  },
  "lin-tso": {
    promise: "A linearizable timestamp oracle: each timestamp is greater than all earlier ones.",
    calls: [Timestamp]
  }
} as const satisfies { readonly [name: string]: Service }

/** The name of a service. */
export type ServiceName = keyof typeof services

/** Whether this is the name of a key-value store. */
export const isStore = (name: string): boolean => Object.hasOwn(services, name) && name.endsWith("-kv")
