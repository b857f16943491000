/** Takes a lock through the first node that is available. The arguments are the URLs of the nodes. */
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Console, Effect, Schedule } from "effect"
import type { RpcError } from "glomers"
import { RpcClient } from "glomers/client"
import { Locks } from "./raftLock.ts"

export const connect = Effect.fn("connect")(function* (urls: ReadonlyArray<string>) {
  const nodes = yield* Effect.forEach(urls, (url) => RpcClient.make(Locks, url))
  return <A>(call: (node: (typeof nodes)[number]) => Effect.Effect<A, RpcError.RpcError>) =>
    Schedule.CurrentMetadata.use(({ attempt }) => call(nodes[attempt % nodes.length]!)).pipe(
      // Only this error says both that the call had no effect, and that another node may succeed.
      Effect.retry({
        while: ({ _tag }) => _tag === "TemporarilyUnavailable",
        schedule: Schedule.spaced(100),
        times: 50
      })
    )
})

if (import.meta.main) {
  connect(process.argv.slice(2)).pipe(
    Effect.flatMap((withNode) => withNode((node) => node.acquire({ lock: "b", owner: "bob", lease_ms: 600_000 }))),
    Effect.flatMap(Console.log),
    Effect.provide(NodeHttpClient.layerUndici),
    NodeRuntime.runMain
  )
}
