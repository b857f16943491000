/** The example with transfers, whose commands lose their ids on the way to Raft. Its rate shows the cost of ids. */
import { Effect, Layer } from "effect"
import { NodeRuntime, RpcServer } from "glomers"
import { layer } from "../../../examples/transfers.ts"

const withoutIds = Effect.map(RpcServer, (server) =>
  RpcServer.of({
    handle: (rpc, handler) => server.handle(rpc, (request, message) => handler({ ...request!, id: undefined }, message))
  })
)

NodeRuntime.runMain(Layer.provide(layer, Layer.effect(RpcServer, withoutIds)))
