/**
 * Broadcast nodes that keep all values under one key of lin-kv, and write it without comparing. Another node's write
 * between the read and the write is lost.
 */
import { Effect, Layer, Option, Schema } from "effect"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { LinKv } from "../../../src/services/kv/Kv.ts"

export const layer = Broadcast.toLayer(
  Effect.gen(function* () {
    const store = (yield* LinKv).collection({ key: Schema.String, value: Schema.Array(Schema.Json) })
    const values = Effect.map(
      store.readOption("values"),
      Option.getOrElse((): ReadonlyArray<Schema.Json> => [])
    )
    return {
      topology: () => Effect.succeed({}),
      read: () => Effect.map(values, (messages) => ({ messages })),
      broadcast: ({ message }) =>
        Effect.as(
          Effect.flatMap(values, (before) => store.write("values", [...before, message])),
          {}
        )
    }
  })
).pipe(Layer.provide(LinKv.layer))
