/**
 * A counter without a store: every addition is sent to every node, and every node sums the additions.
 *
 * Replication sends additions in batches and delivers each once, identified by its node and its number in that node's
 * log. `Durability` determines when an addition is acknowledged. With `memory`, the default, this happens at once, and
 * the addition is lost if its node crashes before it has sent the batch. A restarted node gets all additions from its
 * peers, including its own earlier ones.
 */
import { Effect, Schema } from "effect"
import { Counter } from "../../../protocol/WorkloadCalls.ts"
import * as Flush from "../../../services/replication/Flush.ts"
import * as Replication from "../../../services/replication/Replication.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Delta from "../Delta.ts"
import * as LogTotals from "./LogTotals.ts"

export const layer = (kind: Delta.Kind): NodeLayer =>
  Counter.toLayer(
    Effect.gen(function* () {
      const totals = LogTotals.make()
      const replication = yield* Replication.make({
        name: "deltas",
        item: Schema.Int,
        topology: Topology.direct,
        flush: Flush.after("1 second"),
        deliver: (delta, origin) => totals.add(origin, (total) => total + BigInt(delta)),
        snapshots: totals
      })

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* Delta.add(kind, totals.sum(), delta)
          yield* replication.appendWith((origin) => {
            totals.add(origin, (total) => total + BigInt(delta))
            return delta
          })
          yield* replication.durable
          return {}
        }),
        read: Effect.fnUntraced(function* () {
          yield* replication.restored
          const value = yield* Delta.exact(totals.sum())
          yield* replication.durable
          return { value }
        })
      }
    })
  )
