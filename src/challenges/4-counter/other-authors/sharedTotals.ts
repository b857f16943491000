/**
 * A key for each node in `seq-kv`, whose nodes also send each other their totals every second. A read fetches the other
 * nodes' keys, and merges them with the totals that it was sent: of two totals of a node, the newer one counts.
 *
 * After the description of challenge 4 in dstdfx/dist-sys; the period is ours. An addition is acknowledged once the
 * store has it, as in `perNode.ts`. The store may show a reader old totals for ever, but the shared totals replace them
 * within a second. A partition stops the sharing, but not the reads from the store.
 *
 * Cost with n nodes: two messages for an addition, 2(n − 1) for a read, and n(n − 1) every second.
 *
 * Not guaranteed: that a read includes the additions of the last second, or of a node that is cut off or down. While
 * the store is silent, additions and reads fail with a timeout.
 */
import { Effect, HashMap, Layer, Option, Ref, Schedule, Schema } from "effect"
import { Node, NodeId, OneWay, Policy, type RpcError, type RpcServer, SeqKv, Timers } from "../../../index.ts"
import { Counter } from "../../../protocol.ts"
import * as Delta from "../Delta.ts"
import { OwnTotal } from "../OwnTotal.ts"
import { observe, type Totals } from "../perNode.ts"
import * as StoredTotal from "../StoredTotal.ts"

const Total = StoredTotal.schema(Schema.Int)

/** Sends a node's own total. A lost message is not repeated, because the next message replaces it. */
const Share = OneWay.make("share", { own: Total })

const handlers: Layer.Layer<never, never, RpcServer | Node | SeqKv | Timers | OwnTotal> = Counter.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const timers = yield* Timers
    const own = yield* OwnTotal
    const store = (yield* SeqKv).collection({ key: NodeId, value: Total })
    const others = yield* Ref.make<Totals>(HashMap.empty())
    const merge = (peer: NodeId, total: typeof Total.Type) => Ref.update(others, (all) => observe(all, peer, total))

    const share = Effect.flatMap(own.stored, (total) =>
      Effect.forEach(node.peers, (peer) => node.send(Share, peer, { own: total }), { discard: true })
    )
    yield* timers.recur("share this node's total", Schedule.spaced("1 second"), share)
    yield* node.receive(Share, (shared, { src }) => merge(src, shared.own))

    const fetch = Effect.fnUntraced(function* (peer: NodeId) {
      const stored = yield* store.readOption(peer, { schedule: Policy.resendUntilTimeout })
      yield* Option.isSome(stored) ? merge(peer, stored.value) : Effect.void
    })

    return {
      add: ({ delta }) => Effect.as(own.add(delta), {}),
      read: Effect.fnUntraced(function* () {
        yield* Effect.forEach(node.peers, fetch, { concurrency: "unbounded" })
        const theirs = HashMap.toValues(yield* Ref.get(others)).map(({ total }) => total)
        return { value: yield* Effect.fromResult(Delta.sum([yield* own.get, ...theirs])) }
      })
    }
  })
)

export const layer = (kind: Delta.Kind): Layer.Layer<never, RpcError, RpcServer | Node | SeqKv | Timers> =>
  Layer.provide(handlers, OwnTotal.layer(kind))
