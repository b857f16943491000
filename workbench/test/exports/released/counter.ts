import { Effect, Option, Schema } from "effect"
import { LinKv, Node, NodeRuntime, SeqKv, type Collection, type RpcError } from "glomers"
import { Counter } from "glomers/protocol"

export const layer = Counter.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const counts: Collection<string, number> = (yield* SeqKv).collection({ key: Schema.String, value: Schema.Int })
    const locks = (yield* LinKv).collection({ key: Schema.String, value: Schema.String })
    const get = (id: string): Effect.Effect<number, RpcError.RpcError> =>
      counts.readOption(id).pipe(
        Effect.map(Option.getOrElse(() => 0)),
        Effect.catchTag("KeyDoesNotExist", () => Effect.succeed(0))
      )
    yield* locks
      .readOption("x")
      .pipe(
        Effect.catchTags({ KeyDoesNotExist: () => Effect.succeedNone, Timeout: () => Effect.succeedNone }),
        Effect.forkScoped
      )
    return {
      add: ({ delta }) =>
        Effect.as(
          counts.update(node.id, (o) => Option.getOrElse(o, () => 0) + delta),
          {}
        ),
      read: () => Effect.map(Effect.forEach(node.nodeIds, get), (all) => ({ value: all.reduce((a, b) => a + b, 0) }))
    }
  })
)
NodeRuntime.runMain(layer)
