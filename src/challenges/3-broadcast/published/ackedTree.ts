/**
 * Acknowledged tree: values travel along a tree of four branches, which is independent of Maelstrom's topology. A node
 * that receives a new value sends it to its parent and its children, and repeats it until each has acknowledged it.
 *
 * After emilioziniades/gossip-gloomers, 3d. A value costs 2(n − 1) messages, half of them acknowledgements, and takes
 * up to five hops among 25 nodes. Nothing is lost. But while a node cannot be reached, its neighbours keep a fiber for
 * each value that it lacks, and all nodes behind it wait for these values too.
 */
import { Effect, Schedule } from "effect"
import { Node } from "../../../services/Node.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import * as Dissemination from "./Dissemination.ts"

/** Repeats each message along the tree until it is acknowledged. */
export const layer = Dissemination.layer(({ learn }) =>
  Effect.map(
    relay(learn),
    (pass): Dissemination.Disseminate =>
      (value) =>
        pass([value])
  )
)

/** Relays values along the tree. Returns a function that sends the node's own values without awaiting replies. */
export const relay = Effect.fnUntraced(function* (learn: Dissemination.LocalState["learn"]) {
  const node = yield* Node
  const scope = yield* Effect.scope
  const { targets } = Topology.tree(4)({ self: node.id, nodeIds: node.nodeIds, isSuspected: () => false })

  const pass = Dissemination.passing(Effect.succeed(targets), (id, values) =>
    node
      .call(Dissemination.AcknowledgedTell, id, { values }, { schedule: patience })
      .pipe(Effect.retry(again), Effect.ignore, Effect.forkIn(scope))
  )
  yield* node.handle(Dissemination.AcknowledgedTell, ({ values }, { src }) => Effect.as(pass(learn(values), src), {}))
  return pass
})

/** How long a node waits for an acknowledgement. */
const patience = Schedule.duration("1 second")

/** Delays between two attempts, in addition to {@link patience}. */
const again = Schedule.min([Schedule.exponential("100 millis"), Schedule.spaced("1 second")]).pipe(Schedule.jittered)
