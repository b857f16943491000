/** The handlers that `single-node` and `replicated` share, and the part in which these strategies differ. */
import { Context, Effect, type Layer, type Schema } from "effect"
import type { RpcServer } from "../../protocol/Rpcs.ts"
import { Broadcast } from "../../protocol/WorkloadCalls.ts"
import type { Replicated } from "../../services/replication/Replicated.ts"
import * as Topology from "../../services/replication/Topology.ts"
import * as GrowOnlySet from "../shared/GrowOnlySet.ts"

/** The values that this node knows. `Durability` determines when a value is acknowledged and shown to readers. */
export class Values extends Context.Service<Values, Replicated<GrowOnlySet.GrowOnlySet, Schema.Json>>()(
  "glomers/challenges/broadcast/Values"
) {}

export const handlers: Layer.Layer<never, never, RpcServer | Values | Topology.Current> = Broadcast.toLayer(
  Effect.gen(function* () {
    const values = yield* Values
    const { suggest } = yield* Topology.Current
    return {
      topology: ({ topology }) => Effect.as(suggest(topology), {}),
      broadcast: ({ message }) => values.modify((set) => [{}, GrowOnlySet.ifNew(set, message)]),
      read: () => Effect.map(values.get, (set) => ({ messages: GrowOnlySet.toArray(set) }))
    }
  })
)
