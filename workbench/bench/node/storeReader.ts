/** A node that answers each `read` with one read of `lin-kv`. */
import { Effect, Schema } from "effect"
import { LinKv, NodeRuntime } from "../../../src/index.ts"
import { Counter } from "../../../src/protocol.ts"

const layer = Counter.toLayer(
  Effect.gen(function* () {
    const values = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
    return {
      add: () => Effect.succeed({}),
      read: () => Effect.map(values.read("key"), (value) => ({ value }))
    }
  })
)

NodeRuntime.runMain(layer)
