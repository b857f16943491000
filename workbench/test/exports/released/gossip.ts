import { Effect, Schema } from "effect"
import { NodeRuntime } from "glomers"
import { Broadcast } from "glomers/protocol"
import { Flush, Replication, Topology } from "glomers/replication"

export const layer = Broadcast.toLayer(
  Effect.gen(function* () {
    const values = new Set<Schema.Json>()
    const log = yield* Replication.make({
      name: "values",
      item: Schema.Json,
      topology: Topology.direct,
      flush: Flush.immediately,
      deliver: (value) => values.add(value)
    })
    return {
      topology: () => Effect.succeed({}),
      broadcast: ({ message }) => {
        values.add(message)
        return Effect.as(log.append(message), {})
      },
      read: () => Effect.sync(() => ({ messages: [...values] }))
    }
  })
)
NodeRuntime.runMain(layer)
