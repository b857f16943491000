/**
 * The node. Fill in its handlers.
 *
 * A handler receives the decoded request and returns an effect of the reply; a failure becomes an error reply. Keep the
 * node's state in the generator, and get services there:
 *
 * - `Node`: the names of this node and of all nodes, and `call` and `send` to talk to them
 * - `SeqKv`, `LinKv` and `LwwKv`: key-value stores
 * - `Replicated.gossip` of `glomers/replication`: a state whose changes reach all nodes
 */
import { Effect } from "effect"
import { Node } from "glomers"
import { UniqueIds } from "glomers/protocol"

export const layer = UniqueIds.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    yield* Effect.logInfo(`${node.id} is one of ${node.nodeIds.length} nodes`)

    return {
      // glomers: each call
      // DESCRIPTION
      generate: (request) => Effect.succeed({ id: 0 })
      // glomers: end
    }
  })
)
