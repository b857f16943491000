/**
 * Acknowledged flooding: a node that receives a new value sends it to all its neighbours in Maelstrom's topology,
 * except the one that it came from, and repeats it every second until each neighbour has acknowledged it.
 *
 * After emilioziniades/gossip-gloomers, where the same code solves 3c on the grid and 3d with `--topology tree4`. A
 * value costs twice the messages of `flood.ts`, so the topology decides everything. A line or a tree of n nodes needs
 * 2(n − 1) messages, but a line needs up to n − 1 hops. `total` needs one hop, but 2(n − 1)² messages.
 *
 * Nothing is lost in partitions. But while a node cannot be reached, its neighbours keep a fiber for each value that it
 * lacks.
 */
import { Effect, type Layer, Schedule, type Scope } from "effect"
import { Node, type NodeId, type RpcServer } from "../../../index.ts"
import * as Dissemination from "./Dissemination.ts"

/** Repeats each message to a neighbour until it is acknowledged. */
export const layer: Layer.Layer<never, never, RpcServer | Node> = Dissemination.layer(({ learn, neighbours }) =>
  Effect.map(join(neighbours, learn), (relay) => (value) => relay([value]))
)

/** Makes the node relay new values to `targets`. Returns a function that sends values without awaiting replies. */
export const join = Effect.fnUntraced(function* (
  targets: Effect.Effect<ReadonlyArray<NodeId>>,
  learn: Dissemination.LocalState["learn"]
): Effect.fn.Return<Dissemination.Relay, never, Node | Scope.Scope> {
  const node = yield* Node
  const scope = yield* Effect.scope
  const relay = Dissemination.relayTo(targets, (id, values) =>
    node
      .call(Dissemination.AcknowledgedTell, id, { values }, { schedule: resend })
      .pipe(Effect.retry(resend), Effect.forkIn(scope))
  )
  yield* Dissemination.acknowledgeAndRelay(learn, relay)
  return relay
})

/** When a message is sent again, if it got no reply or an error. */
const resend = Schedule.spaced("1 second")
