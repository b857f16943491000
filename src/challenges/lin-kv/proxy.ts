/**
 * A linearizable store that forwards every request to Maelstrom's own `lin-kv`.
 *
 * Why it is correct: each operation takes effect there between its request and its reply, and therefore between those
 * of the client. A read that was lost is repeated. A write or a compare-and-set is not, because it could be applied
 * twice; the client receives an indefinite error.
 *
 * Cost: two messages for each request, and four for a compare-and-set that may create its key.
 *
 * Not guaranteed: if the network duplicates a write, or delays it by seconds, it may be applied again after later ones.
 * Without `lin-kv` there is no reply. This strategy is the control to measure others against.
 */
import { Effect, type Layer, Option, type Schema } from "effect"
import { LinKv, RpcError, type RpcServer } from "../../index.ts"
import { Json, keyOf } from "../../protocol.ts"
import { ClientKeyValue } from "../../internal.ts"

export const layer: Layer.Layer<never, never, RpcServer | LinKv> = ClientKeyValue.toLayer(
  Effect.gen(function* () {
    const store = (yield* LinKv).collection({ key: Json, value: Json })

    /**
     * Sets a key that is missing or has the value `from`. `update` retries `PreconditionFailed`, so this uses `Abort`.
     */
    const casOrCreate = (key: Schema.Json, from: Schema.Json, to: Schema.Json) =>
      store
        .updateEffect(key, (current) =>
          Option.exists(current, (value) => keyOf(value) !== keyOf(from))
            ? Effect.fail(new RpcError.Abort({ text: "the current value is not the expected one" }))
            : Effect.succeed(to)
        )
        .pipe(Effect.catchTag("Abort", ({ text }) => Effect.fail(new RpcError.PreconditionFailed({ text }))))

    return {
      read: ({ key }) => Effect.map(store.read(key), (value) => ({ value })),
      write: ({ key, value }) => Effect.as(store.write(key, value), {}),
      cas: ({ create_if_not_exists, from, key, to }) =>
        Effect.as(create_if_not_exists === true ? casOrCreate(key, from, to) : store.cas(key, from, to), {})
    }
  })
)
