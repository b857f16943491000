/** Takes a lock through any node that is available. The arguments are the URLs of the nodes. */
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Console, Effect } from "effect"
import { RpcClient } from "glomers/client"
import { Locks } from "./raftLock.ts"

const program = Effect.gen(function* () {
  const locks = yield* RpcClient.make(Locks, process.argv.slice(2))
  yield* Console.log(yield* locks.acquire({ lock: "b", owner: "bob", lease_ms: 600_000 }))
})

NodeRuntime.runMain(Effect.provide(program, NodeHttpClient.layerUndici))
