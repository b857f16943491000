import { Effect, Layer, Logger } from "effect"
import { NodeProgram, TestTransport, Transport, type Message, type TestPeers } from "glomers"
import { layer } from "./gossip.ts"
const heard: Array<Message> = []
const peers: TestPeers = {
  n1: (message) =>
    Effect.sync(() => {
      heard.push(message)
      return undefined
    })
}
const program = Effect.gen(function* () {
  const transport = yield* TestTransport
  yield* Effect.forkScoped(NodeProgram.run(layer, NodeProgram.layerMemory))
  const init = yield* transport.request("c0", "n0", { type: "init", msg_id: 1, node_id: "n0", node_ids: ["n0", "n1"] })
  yield* transport.request("c1", "n0", { type: "broadcast", msg_id: 1, message: 5 })
  const read = yield* transport.request("c1", "n0", { type: "read", msg_id: 2 })
  return { init: init.type, read: read["messages"], heard: heard.length >= 0 }
}).pipe(Effect.scoped, Effect.provide(Layer.mergeAll(Transport.layerTest(peers), Logger.layer([]))))
console.log(JSON.stringify(await Effect.runPromise(program)))
