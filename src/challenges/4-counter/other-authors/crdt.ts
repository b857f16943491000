/**
 * A counter without a store: every node sends its own total to the others, once a second while it changes. The sum of
 * the newest totals is the counter.
 *
 * This is the G-counter of Shapiro et al., "A comprehensive study of Convergent and Commutative Replicated Data Types"
 * (2011). The totals of a node arrive in order, so the last one to arrive is the newest, and even a PN-counter needs no
 * second total. A restarted node starts a new total, and gets its earlier totals from its peers.
 *
 * Not guaranteed: with `Durability` `memory`, the default, an addition is acknowledged at once, and is lost if its node
 * crashes before it has sent its total. At the other levels, each addition is published before it is acknowledged.
 */
import { Effect, Layer, Option, Schedule, SynchronizedRef } from "effect"
import { Durability, type Node, type RpcServer, type Storage, type StorageError, Timers } from "../../../index.ts"
import { Counter } from "../../../protocol.ts"
import { Flush, Replicated, Topology } from "../../../replication.ts"
import * as Delta from "../Delta.ts"
import * as LogTotals from "../LogTotals.ts"

const handlers = (kind: Delta.Kind): Layer.Layer<never, StorageError, RpcServer | Replicated.Gossip> =>
  Counter.toLayer(
    Effect.gen(function* () {
      const timers = yield* Timers
      const totals = yield* Replicated.gossip(
        "totals",
        LogTotals.fold((_, newest) => newest)
      )
      /** The sum of the unpublished additions. Its lock keeps a read from counting them twice during publication. */
      const pending = yield* SynchronizedRef.make(0n)

      const publish = SynchronizedRef.updateEffect(pending, (sum) =>
        totals.submit((all, log) => [
          0n,
          sum === 0n ? Option.none() : Option.some(Number(LogTotals.totalOf(all, log) + sum))
        ])
      )
      yield* timers.recur("publish the total", Schedule.spaced("1 second"), publish)
      /** Completes once all additions are as safe as `Durability` requires. */
      const durable = (yield* Durability) === "memory" ? Effect.void : Effect.andThen(publish, totals.durable)

      const add = Effect.fnUntraced(function* (sum: bigint, delta: number) {
        yield* totals.admit
        const own = LogTotals.totalOf(yield* totals.peek, yield* totals.origin) + sum
        yield* Effect.fromResult(Delta.add(kind, own, delta))
        return sum + BigInt(delta)
      })
      const read = SynchronizedRef.modifyEffect(pending, (sum) =>
        Effect.map(totals.peek, (all) => [Delta.exact(LogTotals.sum(all) + sum), sum] as const)
      )

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* SynchronizedRef.updateEffect(pending, (sum) => add(sum, delta))
          yield* durable
          return {}
        }),
        read: Effect.fnUntraced(function* () {
          yield* totals.restored
          const value = yield* Effect.fromResult(yield* read)
          yield* durable
          return { value }
        })
      }
    })
  )

export const layer = (kind: Delta.Kind): Layer.Layer<never, StorageError, RpcServer | Node | Storage | Timers> =>
  Layer.provide(handlers(kind), [Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
