/**
 * Acknowledged tree: `ackedFlood.ts` along a tree of four branches, which the nodes build without Maelstrom's topology.
 *
 * Suggested in emilioziniades/gossip-gloomers, 3d. A value costs 2(n − 1) messages, half of them acknowledgements, and
 * takes up to five hops among 25 nodes. Nothing is lost. But while a node cannot be reached, all nodes behind it wait
 * for its values too.
 */
import { Effect, type Layer, type Scope } from "effect"
import { Node, type RpcServer } from "../../../index.ts"
import { Topology } from "../../../replication.ts"
import * as ackedFlood from "./ackedFlood.ts"
import * as Dissemination from "./Dissemination.ts"

/** Repeats each message along the tree until it is acknowledged. */
export const layer: Layer.Layer<never, never, RpcServer | Node> = Dissemination.layer(({ learn }) =>
  Effect.map(joinTree(learn), (relay) => (value) => relay([value]))
)

/** Makes the node relay new values along the tree. Returns a function that sends values without awaiting replies. */
export const joinTree = Effect.fnUntraced(function* (
  learn: Dissemination.LocalState["learn"]
): Effect.fn.Return<Dissemination.Relay, never, Node | Scope.Scope> {
  const node = yield* Node
  const { targets } = Topology.tree(4)({ self: node.id, nodeIds: node.nodeIds, isSuspected: () => false })
  return yield* ackedFlood.join(Effect.succeed(targets), learn)
})
