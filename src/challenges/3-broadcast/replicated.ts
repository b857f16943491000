/**
 * Broadcast as a replicated set: a node appends each new value to a log of its own, and every node adds the values of
 * all logs to its set.
 *
 * Replication delivers every item of every log to every node once the network heals, and a set does not depend on the
 * order of its values. So all nodes have the same values in the end, whatever the topology and the flush policy. These
 * two only decide how many messages a value costs and how soon it arrives. `challenge.ts` makes the strategies of 3d
 * and 3e by providing other topologies and flush policies.
 *
 * A read may lack values that other nodes have acknowledged. With `Durability` `memory`, the default, a value is lost
 * if its node crashes before it has sent it. A restarted node gets all other values back from its peers.
 */
import { Effect, Layer } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../index.ts"
import { Broadcast } from "../../protocol.ts"
import { Flush, Replicated, Topology } from "../../replication.ts"
import * as GrowOnlySet from "../shared/GrowOnlySet.ts"

/** The broadcast node without a topology and a flush policy, which each strategy provides. */
export const base: Layer.Layer<
  never,
  StorageError,
  RpcServer | Node | Timers | Storage | Topology.Current | Flush.Current
> = Broadcast.toLayer(
  Effect.gen(function* () {
    const values = yield* Replicated.gossip("broadcast", GrowOnlySet.fold)
    const { suggest } = yield* Topology.Current
    return {
      topology: ({ topology }) => Effect.as(suggest(topology), {}),
      broadcast: ({ message }) => values.modify((set) => [{}, GrowOnlySet.ifNew(set, message)]),
      read: () => Effect.map(values.get, (set) => ({ messages: GrowOnlySet.toArray(set) }))
    }
  })
)

/** The default of 3b and 3c, which sends each new value at once, along the topology that Maelstrom suggests. */
export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = Layer.provide(base, [
  Topology.layerSuggested,
  Flush.layer(Flush.immediately)
])
