/** Transfers money through any node that is available. The arguments are the URLs of the nodes. */
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Console, Effect } from "effect"
import { RpcClient } from "glomers/client"
import { Bank } from "./transfers.ts"

const program = Effect.gen(function* () {
  const bank = yield* RpcClient.make(Bank, process.argv.slice(2))
  const transfer = { from: "ann", to: "bob", amount: 30 }
  yield* Console.log(yield* bank.transfer({ id: crypto.randomUUID(), transfer }))
})

NodeRuntime.runMain(Effect.provide(program, NodeHttpClient.layerUndici))
