/**
 * Batches on jittered timers: a node collects the values that are new to it, from clients and from other nodes, and
 * sends them as one message to all its neighbours in Maelstrom's topology. Each node draws the period of its timer
 * once, between 250 and 750 ms, so the nodes do not all send at the same time.
 *
 * After kyleaedwards/gossip-glomers, 3e. An edge costs two messages in each period, however many values there are. But
 * a value waits for a timer at every hop, which is too slow for 3e on the official grid. Nothing is acknowledged or
 * repeated, so partitions lose values.
 */
import { Chunk, Effect, type Layer, Random, Ref, Schedule, type Schema } from "effect"
import { Node, type RpcServer, Timers } from "../../../index.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends the new values of each period once to all neighbours. */
export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Dissemination.layer(
  Effect.fnUntraced(function* ({ learn, neighbours }) {
    const node = yield* Node
    const timers = yield* Timers
    const batch = yield* Ref.make(Chunk.empty<Schema.Json>())
    const collect = (values: Dissemination.Values) => Ref.update(batch, Chunk.appendAll(Chunk.fromIterable(values)))
    const tell = Dissemination.relayTo(neighbours, (id, values) => node.send(Dissemination.Tell, id, { values }))

    yield* node.receive(Dissemination.Tell, ({ values }) => Effect.flatMap(learn(values), collect))
    yield* timers.recur(
      "broadcast: send the batch",
      Schedule.spaced(yield* Random.nextIntBetween(250, 750)),
      Effect.flatMap(Ref.getAndSet(batch, Chunk.empty()), (values) => tell(Chunk.toArray(values)))
    )
    return (value) => collect([value])
  })
)
