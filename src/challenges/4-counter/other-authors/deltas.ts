/**
 * A counter without a store: every addition is sent to every node, and every node sums the additions.
 *
 * Replication sends additions in batches and delivers each once, identified by its node and its number in that node's
 * log. So all nodes have the same sum in the end. A restarted node gets all additions from its peers, including its own
 * earlier ones.
 *
 * Not guaranteed: with `Durability` `memory`, the default, an addition is acknowledged at once, and is lost if its node
 * crashes before it has sent the batch.
 */
import { Effect, Layer, Option, Result } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../../index.ts"
import { Counter } from "../../../protocol.ts"
import { Flush, Replicated, Topology } from "../../../replication.ts"
import * as Delta from "../Delta.ts"
import * as LogTotals from "../LogTotals.ts"

const handlers = (kind: Delta.Kind): Layer.Layer<never, StorageError, RpcServer | Replicated.Gossip> =>
  Counter.toLayer(
    Effect.gen(function* () {
      const totals = yield* Replicated.gossip("deltas", LogTotals.ofDeltas)
      return {
        add: ({ delta }) =>
          totals.modifyOrFail((all) =>
            Result.map(Delta.add(kind, LogTotals.sum(all), delta), () => [{}, Option.some(delta)] as const)
          ),
        read: Effect.fnUntraced(function* () {
          return { value: yield* Effect.fromResult(Delta.exact(LogTotals.sum(yield* totals.get))) }
        })
      }
    })
  )

export const layer = (kind: Delta.Kind): Layer.Layer<never, StorageError, RpcServer | Node | Storage | Timers> =>
  Layer.provide(handlers(kind), [Topology.layer(Topology.direct), Flush.layer(Flush.after("1 second"))])
