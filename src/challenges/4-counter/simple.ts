/**
 * The simplest counter: every node writes its own total to the store, and reads the totals of the other nodes.
 *
 * Each key has a single writer, so no write can overwrite another node's additions. The value of the counter is the sum
 * of all totals.
 *
 * `seq-kv` may answer a read with old data for as long as the reader writes nothing. After a write it answers with data
 * that is at least as new. So each round begins with a write, and `round` makes sure that the write changes something.
 * A request that the store does not answer is sent again every 500 ms.
 *
 * The default, `per-node`, acknowledges an addition only when it is in the store, so a crash loses nothing.
 */
import { Effect, Option, Schedule, Schema, SynchronizedRef } from "effect"
import { Counter } from "../../protocol/WorkloadCalls.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import { SeqKv } from "../../services/Kv.ts"
import { Node } from "../../services/Node.ts"
import * as Policy from "../../services/Policy.ts"
import { Timers } from "../../services/Timers.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Delta from "./Delta.ts"

const Total = Schema.Struct({ total: Schema.Int, round: Schema.Int })

export const layer = (kind: Delta.Kind): NodeLayer =>
  Counter.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const timers = yield* Timers
      const store = (yield* SeqKv).collection({ key: NodeId, value: Total })
      const own = yield* SynchronizedRef.make(0)
      const others = new Map<NodeId, number>()
      let round = 0

      const synchronize = Effect.gen(function* () {
        round += 1
        yield* store.write(node.id, { total: yield* SynchronizedRef.get(own), round })
        for (const peer of node.peers) {
          const stored = yield* store.readOption(peer)
          others.set(peer, Option.match(stored, { onNone: () => 0, onSome: ({ total }) => total }))
        }
      }).pipe(Policy.retryForever, Effect.provideService(Policy.Resend, Schedule.spaced("500 millis")))
      yield* timers.recur("synchronize totals", Schedule.spaced("1 second"), synchronize)

      return {
        // Additions take turns, so none is lost, however long one takes.
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* SynchronizedRef.updateEffect(own, (total) => Delta.add(kind, total, delta))
          return {}
        }),
        read: Effect.fnUntraced(function* () {
          const total = yield* SynchronizedRef.get(own)
          return { value: yield* Delta.sum([total, ...others.values()]) }
        })
      }
    })
  )
