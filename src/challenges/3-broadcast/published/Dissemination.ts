/**
 * The shared part of the published designs in this folder: a node that answers its clients, and a rule for sending
 * their values to other nodes.
 *
 * All of them acknowledge a value as soon as it is in memory, so a crash before the next message loses it. Only designs
 * that keep resending all values restore a restarted node's earlier values.
 */
import { Effect, Ref, Schema, type Scope } from "effect"
import { Json } from "../../../protocol/Json.ts"
import { Broadcast } from "../../../protocol/WorkloadCalls.ts"
import type { NodeId } from "../../../protocol/NodeId.ts"
import * as OneWay from "../../../protocol/OneWay.ts"
import * as Rpc from "../../../protocol/Rpc.ts"
import { Node } from "../../../services/Node.ts"
import type { Timers } from "../../../services/Timers.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import { makeKnown } from "../Broadcast.ts"

type Values = ReadonlyArray<Schema.Json>

/** The node state that a design may use. */
export interface LocalState {
  /** All known values. The array grows, so send a copy. */
  readonly values: Values
  /** Adds received values, and returns those that are new. */
  readonly learn: (values: Values) => Values
  /** Returns the given values that this node lacks. */
  readonly missing: (values: Values) => Values
  /** The neighbours in Maelstrom's `topology` message. None before it arrives. */
  readonly neighbours: Effect.Effect<ReadonlyArray<NodeId>>
}

/** Sends a client's new value to other nodes. The reply to the client waits for this effect. */
export type Disseminate = (value: Schema.Json) => Effect.Effect<void>

/** A node that answers its clients, and sends their values as `start` sets up. */
export const layer = (
  start: (state: LocalState) => Effect.Effect<Disseminate, never, Node | Timers | Scope.Scope>
): NodeLayer =>
  Broadcast.toLayer(
    Effect.gen(function* () {
      const { id } = yield* Node
      const known = makeKnown()
      const given = yield* Ref.make<ReadonlyArray<NodeId>>([])
      const disseminate = yield* start({
        values: known.values,
        learn: (values) => values.filter(known.add),
        missing: (values) => values.filter((value) => !known.has(value)),
        neighbours: Ref.get(given)
      })
      return {
        topology: ({ topology }) => Effect.as(Ref.set(given, Topology.neighbourhood(topology, id).targets), {}),
        broadcast: ({ message }) => (known.add(message) ? Effect.as(disseminate(message), {}) : Effect.succeed({})),
        read: () => Effect.sync(() => ({ messages: known.values }))
      }
    })
  )

/** Returns a function that relays values by `tell` to all `targets` except their sender. */
export const passing = (
  targets: Effect.Effect<ReadonlyArray<NodeId>>,
  tell: (id: NodeId, values: Values) => Effect.Effect<unknown>
) =>
  Effect.fnUntraced(function* (values: Values, from?: string) {
    for (const id of values.length === 0 ? [] : yield* targets) {
      if (id !== from) {
        yield* tell(id, values)
      }
    }
  })

/** Sends values to another node, without an acknowledgement. */
export const Tell = OneWay.make("tell", { values: Schema.Array(Json) })

/** Sends values to another node. Its reply is the acknowledgement. */
export const AcknowledgedTell = Rpc.make("tell", { request: { values: Schema.Array(Json) } })
