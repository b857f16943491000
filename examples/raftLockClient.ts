/** Takes a lock through the first node that is available. The arguments are the URLs of the nodes. */
import { Effect, Schedule } from "effect"
import { FetchHttpClient } from "effect/http"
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
}, Effect.provide(FetchHttpClient.layer))

if (import.meta.main) {
  const withNode = await Effect.runPromise(connect(process.argv.slice(2)))
  console.log(await Effect.runPromise(withNode((node) => node.acquire({ lock: "b", owner: "bob", lease_ms: 600_000 }))))
}
