/** A key-value store on the first node. All other nodes forward their requests to it. */
import { Effect, Layer, type Schema } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import { KeyDoesNotExist, PreconditionFailed, type RpcError } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"

/** The operations that clients request from a store. */
export interface Store {
  read(key: Schema.Json): Effect.Effect<Schema.Json, RpcError>
  write(key: Schema.Json, value: Schema.Json): Effect.Effect<void, RpcError>
  cas(key: Schema.Json, from: Schema.Json, to: Schema.Json): Effect.Effect<void, RpcError>
}

/** The value of each key that has one. */
export type Values = Map<Schema.Json, Schema.Json>

/** A node of a linearizable store, unless `alter` adds a bug. */
export const make = (alter: (store: Store, values: Values) => Store = (store) => store): NodeLayer =>
  Layer.unwrap(
    Effect.gen(function* () {
      const node = yield* Node
      const first = node.nodeIds[0]
      const values: Values = new Map()
      const read: Store["read"] = (key) =>
        Effect.suspend(() => {
          const value = values.get(key)
          return value === undefined ? Effect.fail(new KeyDoesNotExist({ text: "not found" })) : Effect.succeed(value)
        })
      const store = alter(
        {
          read,
          write: (key, value) => Effect.sync(() => void values.set(key, value)),
          cas: (key, from, to) =>
            Effect.flatMap(read(key), (value) =>
              value === from
                ? Effect.sync(() => void values.set(key, to))
                : Effect.fail(new PreconditionFailed({ text: `expected ${from}, had ${value}` }))
            )
        },
        values
      )
      return node.id === first
        ? Layer.mergeAll(
            Node.serve(KeyValue.read, ({ key }) => Effect.map(store.read(key), (value) => ({ value }))),
            Node.serve(KeyValue.write, ({ key, value }) => Effect.as(store.write(key, value), {})),
            Node.serve(KeyValue.cas, ({ from, key, to }) => Effect.as(store.cas(key, from, to), {}))
          )
        : Layer.mergeAll(
            Node.serve(KeyValue.read, (request) => node.call(KeyValue.read, first, request)),
            Node.serve(KeyValue.write, (request) => node.call(KeyValue.write, first, request)),
            Node.serve(KeyValue.cas, (request) => node.call(KeyValue.cas, first, request))
          )
    })
  )

export const layer = make()
