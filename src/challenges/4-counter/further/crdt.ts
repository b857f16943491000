/**
 * A counter without a store: every node sends its own total to the others, once a second while it changes. The sum of
 * the newest totals is the counter.
 *
 * This is the G-counter of Shapiro et al., "A comprehensive study of Convergent and Commutative Replicated Data Types"
 * (2011). The totals of a node arrive in order, so the last one to arrive is the newest, and even a PN-counter needs no
 * second total. `Durability` determines when an addition is acknowledged. With `memory`, the default, this happens at
 * once, and the addition is lost if its node crashes before it has sent its total. A restarted node starts a new total,
 * and gets its earlier totals from its peers.
 */
import { Effect, Schedule, Schema } from "effect"
import { Counter } from "../../../protocol/WorkloadCalls.ts"
import * as Flush from "../../../services/replication/Flush.ts"
import * as Replication from "../../../services/replication/Replication.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import { Durability } from "../../../services/Storage.ts"
import { Timers } from "../../../services/Timers.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Delta from "../Delta.ts"
import * as LogTotals from "./LogTotals.ts"

export const layer = (kind: Delta.Kind): NodeLayer =>
  Counter.toLayer(
    Effect.gen(function* () {
      const timers = yield* Timers
      const totals = LogTotals.make()
      /** The sum of additions that are not in this node's total yet. */
      let pending = 0
      const replication = yield* Replication.make({
        name: "totals",
        item: Schema.Int,
        topology: Topology.direct,
        flush: Flush.immediately,
        deliver: (total, origin) => totals.add(origin, () => BigInt(total)),
        snapshots: totals
      })

      const publish = Effect.suspend(() =>
        pending === 0
          ? Effect.void
          : replication.appendWith((origin) => {
              totals.add(origin, (total) => total + BigInt(pending))
              pending = 0
              return Number(totals.of(origin))
            })
      )
      yield* timers.recur("send the total", Schedule.spaced(period), publish)
      /** Completes once all additions are as safe as `Durability` requires. */
      const durable = (yield* Durability) === "memory" ? Effect.void : Effect.andThen(publish, replication.durable)

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* Delta.add(kind, totals.of(replication.origin) + BigInt(pending), delta)
          pending += delta
          yield* durable
          return {}
        }),
        read: Effect.fnUntraced(function* () {
          yield* replication.restored
          const value = yield* Delta.exact(totals.sum() + BigInt(pending))
          yield* durable
          return { value }
        })
      }
    })
  )

/** The shortest time between two totals that a node sends. */
const period = "1 second"
