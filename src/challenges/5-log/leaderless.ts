/**
 * Challenge 5c: logs in memory without owners, with a replica at every node.
 *
 * A node that receives a send assigns the offset by its own Lamport clock, and forwards nothing. Offsets are
 * `tick × n + node`, so no two nodes assign the same offset. They have gaps, which Kafka allows. Records are sent to
 * all other nodes in batches. A poll returns only records below the lowest watermark of all nodes (see `LamportOrder`),
 * so it skips nothing, and all nodes return the same records. Commits are merged by maximum. In clusters of more than
 * five nodes all messages go through a hub, which takes twice as long and saves most of them.
 *
 * A restarted node must not assign an offset again. With `Durability` `synced` it has its clock on its disk, and its
 * peers have received nothing that is not there (`outputCommit`). Without a disk, `send` and `list_committed_offsets`
 * wait until it has caught up. It then skips the ticks that it may have used for records that were lost (see `Ticks`).
 *
 * Not guaranteed:
 *
 * - New records in polls while any node is down or cut off. Sends stay available at a node that has caught up with a
 *   majority. If nodes can disappear permanently, logs with owners (`replicated`) are better.
 * - With `memory`, the records and commits that a node had not sent when it crashed: those of the last 50 ms, or of the
 *   whole time in which it was cut off. If all reachable nodes have crashed too, or have not run before, logs start
 *   again at 0.
 * - Unique offsets without a disk, after such a start or with a wrong wall clock. All nodes keep both records that have
 *   one offset (see `OffsetTree`), but a consumer that has passed that offset skips the second record.
 */
import { Effect, Layer, Option, Result } from "effect"
import { Node, type RpcServer, type Storage, type StorageError, type Timers } from "../../index.ts"
import { Kafka } from "../../protocol.ts"
import { Flush, type Replicated, Topology } from "../../replication.ts"
import { NodeLimits } from "../../internal.ts"
import * as LamportFold from "../shared/LamportFold.ts"
import * as LamportOrder from "../shared/LamportOrder.ts"
import * as Topics from "../shared/Topics.ts"
import * as OrderedTopics from "./OrderedTopics.ts"

const handlers: Layer.Layer<never, StorageError, RpcServer | Replicated.Gossip> = Kafka.toLayer(
  Effect.gen(function* () {
    const limits = yield* NodeLimits
    const { id, nodeIds } = yield* Node
    const { atNextTick, caughtUp, horizon, shared } = yield* LamportFold.open("log", OrderedTopics.contents(nodeIds))

    return {
      send: Effect.fnUntraced(function* ({ key, msg }) {
        yield* caughtUp
        return yield* atNextTick((tick) =>
          Result.succeed([{ offset: LamportOrder.position(nodeIds, id, tick) }, Option.some([key, tick, msg])])
        )
      }),
      poll: Effect.fnUntraced(function* ({ offsets }) {
        const state = yield* shared.get
        return { msgs: Topics.poll(limits, state.topics, offsets, { below: horizon(state, yield* shared.origin) }) }
      }),
      commit_offsets: ({ offsets }) => shared.modify(({ topics }) => [{}, Topics.uncommitted(topics, offsets)]),
      list_committed_offsets: Effect.fnUntraced(function* ({ keys }) {
        yield* caughtUp
        return { offsets: Topics.committed((yield* shared.get).topics, keys) }
      })
    }
  })
)

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage | Timers> = Layer.provide(handlers, [
  Topology.layer(Topology.directOrStar),
  Flush.layer(Flush.after("50 millis"))
])
