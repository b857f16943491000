/**
 * Batched tree: the tree of {@link joinTree}, but a node collects the values of its clients for a second and sends them
 * as one message, which the other nodes relay at once. Each node repeats a batch until it is acknowledged, so
 * partitions lose nothing.
 *
 * After emilioziniades/gossip-gloomers, 3e. A batch costs 2(n − 1) messages, however many values it contains. The price
 * is latency: a value waits half a second on average before its first hop.
 */
import { Chunk, Effect, type Layer, Ref, Schedule, type Schema } from "effect"
import { type Node, type RpcServer, Timers } from "../../../index.ts"
import { joinTree } from "./ackedTree.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends one batch a second along the tree. */
export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Dissemination.layer(
  Effect.fnUntraced(function* ({ learn }) {
    const timers = yield* Timers
    const relay = yield* joinTree(learn)
    const batch = yield* Ref.make(Chunk.empty<Schema.Json>())
    yield* timers.recur(
      "broadcast: send the batch",
      Schedule.spaced("1 second"),
      Effect.flatMap(Ref.getAndSet(batch, Chunk.empty()), (values) => relay(Chunk.toArray(values)))
    )
    return (value) => Ref.update(batch, Chunk.append(value))
  })
)
