/**
 * Broadcast on a single node, which only has to remember its values. A read returns every value that was acknowledged
 * before it. The values survive a crash only with `Durability` `synced`, and never reach another node.
 */
import { Effect, type Layer } from "effect"
import { Folded, type Node, type RpcServer, type Storage, type StorageError } from "../../index.ts"
import { Broadcast } from "../../protocol.ts"
import * as GrowOnlySet from "../shared/GrowOnlySet.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage> = Broadcast.toLayer(
  Effect.gen(function* () {
    const values = yield* Folded.local("values", GrowOnlySet.fold)
    return {
      topology: () => Effect.succeed({}),
      broadcast: ({ message }) => values.modify((set) => [{}, GrowOnlySet.ifNew(set, message)]),
      read: () => Effect.map(values.get, (set) => ({ messages: GrowOnlySet.toArray(set) }))
    }
  })
)
