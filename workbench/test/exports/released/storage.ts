import { Effect, Schema } from "effect"
import { NodeRuntime, Storage, StorageError } from "glomers"
import { Broadcast } from "glomers/protocol"
export const layer = Broadcast.toLayer(
  Effect.gen(function* () {
    const { log, recovered } = yield* (yield* Storage).open("values", Schema.Json)
    const values = new Set<Schema.Json>(recovered)
    return {
      topology: () => Effect.succeed({}),
      broadcast: ({ message }) =>
        Effect.gen(function* () {
          values.add(message)
          log.append(message)
          yield* log.sync.pipe(Effect.mapError(StorageError.toCrash))
          return {}
        }),
      read: () => Effect.sync(() => ({ messages: [...values] }))
    }
  })
)
NodeRuntime.runMain(layer)
