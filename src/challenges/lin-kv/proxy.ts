/**
 * A linearizable store that forwards every request to Maelstrom's own `lin-kv`.
 *
 * Why it is correct: each operation takes effect there between its request and its reply, and therefore between those
 * of the client. A read that was lost is repeated. A write or a compare-and-set is not, because it could be applied
 * twice; the client receives an indefinite error.
 *
 * Cost: two messages for each request.
 *
 * Not guaranteed: if the network duplicates a write, or delays it by seconds, it may be applied again after later ones.
 * Without `lin-kv` there is no reply. This strategy is the control to measure others against.
 */
import { Effect, type Layer } from "effect"
import { Json } from "../../protocol/Json.ts"
import type { RpcServer } from "../../protocol/Rpcs.ts"
import { ClientKeyValue } from "../../protocol/Services.ts"
import { LinKv } from "../../services/Kv.ts"

export const layer: Layer.Layer<never, never, RpcServer | LinKv> = ClientKeyValue.toLayer(
  Effect.gen(function* () {
    const store = (yield* LinKv).collection({ key: Json, value: Json })
    return {
      read: ({ key }) => Effect.map(store.read(key), (value) => ({ value })),
      write: ({ key, value }) => Effect.as(store.write(key, value), {}),
      cas: ({ from, key, to }) => Effect.as(store.cas(key, from, to), {})
    }
  })
)
