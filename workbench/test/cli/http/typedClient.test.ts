/** What the client reports if a server fails. */
import { createServer, type ServerResponse } from "node:http"
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { FetchHttpClient } from "effect/http"
import { RpcClient } from "../../../../src/client.ts"
import { Counter } from "../../../../src/protocol.ts"
import { freePorts } from "../../../testbed/NatsServer.ts"

/** Starts a server. Returns its URL, and the paths of its requests. */
const serve = Effect.fnUntraced(function* (answer: (response: ServerResponse) => unknown) {
  const paths: Array<string | undefined> = []
  const server = createServer((request, response) => (paths.push(request.url), answer(response)))
  yield* Effect.callback((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close().closeAllConnections()))
  return { paths, url: `http://127.0.0.1:${(server.address() as any).port}` }
})

const faults: ReadonlyArray<readonly [string, string, (response: ServerResponse) => unknown]> = [
  ["no reply", "Timeout", () => {}],
  ["half a reply", "Timeout", (response) => response.write('{"value":')],
  ["a closed connection", "Crash", (response) => response.destroy()],
  ["a reply that is cut off", "Crash", (response) => response.write('{"value":', () => response.destroy())],
  ["a reply that is not JSON", "Crash", (response) => response.end("<html>")],
  ["a reply without its field", "Crash", (response) => response.end("{}")],
  ["the 503 of a proxy", "Crash", (response) => response.writeHead(503).end("Service Unavailable")]
]

const clientOf = (url: string, timeout?: number) => RpcClient.make(Counter, url, { timeout })

const layers = {
  fetch: FetchHttpClient.layer,
  "node:http": NodeHttpClient.layerNodeHttp,
  undici: NodeHttpClient.layerUndici
}

describe.each(Object.entries(layers))("RpcClient on %s", (_, layer) => {
  it.live.each(faults)("takes %s for an unknown outcome, and does not call again", ([, tag, answer]) =>
    Effect.gen(function* () {
      const { paths, url } = yield* serve(answer)
      const error = yield* Effect.flip((yield* clientOf(`${url}/api/`, tag === "Timeout" ? 2_000 : undefined)).read({}))
      assert.deepStrictEqual([error._tag, error.definite, paths], [tag, false, ["/api/read"]])
    }).pipe(Effect.provide(layer))
  )

  it.live.each(["127.0.0.1", "localhost"])("knows that a connection which %s refuses had no effect", (host) =>
    Effect.gen(function* () {
      const [port] = yield* freePorts(1)
      const error = yield* Effect.flip((yield* clientOf(`http://${host}:${port}`)).read({}))
      assert.deepStrictEqual([error._tag, error.definite], ["TemporarilyUnavailable", true])
    }).pipe(Effect.provide(layer))
  )

  it.live("sends no request that does not fit its schema", () =>
    Effect.gen(function* () {
      const { paths, url } = yield* serve((response) => response.end("{}"))
      const error = yield* Effect.flip((yield* clientOf(url)).add({ delta: 0.5 }))
      assert.deepStrictEqual([error._tag, paths], ["MalformedRequest", []])
    }).pipe(Effect.provide(layer))
  )
})
