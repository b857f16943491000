/**
 * Acknowledged tree: values travel along a tree of four branches, which is independent of Maelstrom's topology. A node
 * that receives a new value sends it to its parent and its children, and repeats it until each has acknowledged it.
 *
 * After emilioziniades/gossip-gloomers, 3d. A value costs 2(n − 1) messages, half of them acknowledgements, and takes
 * up to five hops among 25 nodes. Nothing is lost. But while a node cannot be reached, its neighbours keep a fiber for
 * each value that it lacks, and all nodes behind it wait for these values too.
 */
import { Effect, type Layer, Schedule, type Scope } from "effect"
import type { RpcServer } from "../../../protocol/index.ts"
import { Node } from "../../../services/index.ts"
import { Topology } from "../../../services/replication/index.ts"
import * as Dissemination from "./Dissemination.ts"

/** Repeats each message along the tree until it is acknowledged. */
export const layer: Layer.Layer<never, never, RpcServer | Node> = Dissemination.layer(
  Effect.fnUntraced(function* ({ learn }) {
    const relay = yield* joinTree(learn)
    return (value) => relay([value])
  })
)

/** Relays values along the tree. Returns a function that sends the node's own values without awaiting replies. */
export const joinTree = Effect.fnUntraced(function* (
  learn: Dissemination.LocalState["learn"]
): Effect.fn.Return<Dissemination.Relay, never, Node | Scope.Scope> {
  const node = yield* Node
  const scope = yield* Effect.scope
  const { targets } = Topology.tree(4)({ self: node.id, nodeIds: node.nodeIds, isSuspected: () => false })
  const relay = Dissemination.relayTo(Effect.succeed(targets), (id, values) =>
    node
      .call(Dissemination.AcknowledgedTell, id, { values }, { schedule: timeout })
      .pipe(Effect.retry(backOff), Effect.ignore, Effect.forkIn(scope))
  )
  yield* Dissemination.acknowledgeAndRelay(learn, relay)
  return relay
})

/** How long a node waits for an acknowledgement. */
const timeout = Schedule.duration("1 second")

/** Delays between two attempts, in addition to the {@link timeout}. */
const backOff = Schedule.min([Schedule.exponential("100 millis"), Schedule.spaced("1 second")]).pipe(Schedule.jittered)
