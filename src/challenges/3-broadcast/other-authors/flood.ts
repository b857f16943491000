/**
 * Flooding: a node that receives a new value sends it to all its neighbours in Maelstrom's topology, except the one
 * that it came from.
 *
 * Maelstrom's own broadcast tutorial begins with this design, and so do most solutions of 3b. On a graph of E edges a
 * value costs 2E − n + 1 messages, and as many hops as the diameter of the graph: 56 and 8 on the official grid of 25
 * nodes. If a message is lost, its value reaches the nodes behind that link only by another path.
 */
import { Effect, type Layer } from "effect"
import { Node, type RpcServer } from "../../../index.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends every new value once to all neighbours except its sender. */
export const layer: Layer.Layer<never, never, RpcServer | Node> = Dissemination.layer((local) => start(local))

/** Floods the new values of every `Tell`, and returns the function that floods a client's value. */
export const start = Effect.fnUntraced(function* ({
  learn,
  neighbours
}: Dissemination.LocalState): Effect.fn.Return<Dissemination.Disseminate, never, Node> {
  const node = yield* Node
  const relay = Dissemination.relayTo(neighbours, (id, values) => node.send(Dissemination.Tell, id, { values }))
  yield* node.receive(Dissemination.Tell, ({ values }, { src }) =>
    Effect.flatMap(learn(values), (fresh) => relay(fresh, src))
  )
  return (value) => relay([value])
})
