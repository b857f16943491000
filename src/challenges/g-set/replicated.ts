/**
 * The grow-only set, with which Maelstrom's guide introduces CRDTs: every element is sent to every node.
 *
 * Merging sets by union is a join semilattice (Shapiro et al., "Conflict-free Replicated Data Types", 2011): nodes that
 * have received the same elements have the same set, in whatever order and however often these arrived. `Replication`
 * makes sure that all elements arrive.
 *
 * A node acknowledges an element once it is as safe as `Durability` requires, so it can always answer. Other nodes may
 * not have the element yet at that time. A restarted node gets all elements from its peers, except those that it had
 * acknowledged from memory and not sent yet.
 */
import { Effect, Layer } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../index.ts"
import { GrowOnlySet } from "../../protocol.ts"
import { Flush, Replicated, Topology } from "../../replication.ts"
import { fold, ifNew, toArray } from "../shared/GrowOnlySet.ts"

const handlers: Layer.Layer<never, StorageError, RpcServer | Replicated.Gossip> = GrowOnlySet.toLayer(
  Effect.gen(function* () {
    const elements = yield* Replicated.gossip("elements", fold)
    return {
      add: ({ element }) => elements.modify((set) => [{}, ifNew(set, element)]),
      read: () => Effect.map(elements.get, (set) => ({ value: toArray(set) }))
    }
  })
)

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = Layer.provide(handlers, [
  Topology.layer(Topology.direct),
  Flush.layer(Flush.immediately)
])
