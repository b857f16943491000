import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { FetchHttpClient, HttpBody, HttpClient, HttpClientRequest } from "effect/http"
import { get } from "node:http"
import { find } from "../../../../src/challenges/registry.ts"
import { serveNode } from "../../../cli/http/serveNode.ts"
import { payloadOf } from "../../../data/Bodies.ts"
import * as Ports from "../../../testbed/Ports.ts"

const errors = {
  absent: { code: 20, text: "no such key" },
  changed: { code: 22, text: "is 7", key: "k" },
  late: { code: 0, text: "no reply" },
  other: { code: 1000, text: "other" }
}

/** Serves a node that returns each request, and fails for some keys. */
const serve = Effect.fnUntraced(function* (challenge: string, isAnswering = () => true) {
  const [port] = yield* Ports.reserve(1)
  const network = { run: () => Effect.never, send: () => Effect.void, sendUnsafe: () => true }
  const lease = { node: "n0", answering: (call) => call, isAnswering }
  const transport = yield* serveNode({ host: "127.0.0.1", port: port! }, find(challenge), lease as never, network).pipe(
    Effect.provide(Logger.layer([]))
  )
  const reply = (dest, body) => transport.send({ src: "n0", dest, body } as never)
  const answer = ({ body, src }) => {
    const error = Object.entries(errors).find(([key]) => key === body.key)?.[1]
    const fields = error ? { ...error, type: "error" } : { type: `${body.type}_ok`, payload: payloadOf(body) }
    return reply(src, { ...fields, in_reply_to: body.msg_id })
  }
  yield* Effect.forkScoped(transport.run(answer), { startImmediately: true })
  return { url: `http://127.0.0.1:${port}`, comeUp: Effect.suspend(() => reply("c1", { type: "init_ok" })) }
})

const served = Layer.effect(
  HttpClient.HttpClient,
  Effect.zipWith(HttpClient.HttpClient, serve("lin-kv"), (http, { url }) =>
    HttpClient.mapRequest(http, HttpClientRequest.prependUrl(url))
  )
).pipe(Layer.provide(FetchHttpClient.layer))

/** Sends a body, and returns the status and text of the response. */
const post = Effect.fnUntraced(function* (path: string, body: string) {
  const response = yield* HttpClient.post(path, { body: HttpBody.text(body, "application/json") })
  return [response.status, yield* response.text] as const
})

describe("the calls of a workload over HTTP", () => {
  it.live("accept and return message fields, including integers of any size, but no reserved keys", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* post("/read", '{"key":12345678901234567890,"in_reply_to":3,"msg_id":4}'), [
        200,
        '{"payload":{"key":12345678901234567890}}'
      ])
      assert.deepStrictEqual(yield* post("/read", ""), [200, '{"payload":{}}'])
    }).pipe(Effect.provide(served))
  )

  it.live("answer an error with its code, its text and a matching status", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* post("/read", '{"key":"absent"}'), [404, '{"code":20,"text":"no such key"}'])
      assert.deepStrictEqual(yield* post("/cas", '{"key":"changed"}'), [409, '{"key":"k","code":22,"text":"is 7"}'])
      assert.deepStrictEqual(yield* post("/read", '{"key":"late"}'), [504, '{"code":0,"text":"no reply"}'])
      assert.deepStrictEqual(yield* post("/read", '{"key":"other"}'), [500, '{"code":1000,"text":"other"}'])
    }).pipe(Effect.provide(served))
  )

  it.live("refuse malformed and oversized requests", () =>
    Effect.gen(function* () {
      for (const body of ["x", "[1]", "7", "null"]) {
        assert.deepStrictEqual(yield* post("/read", body), [400, '{"code":12,"text":"expected a JSON object"}'])
      }
      assert.deepStrictEqual(yield* post("/read", `{"key":"${"x".repeat(1 << 20)}"}`), [
        413,
        '{"code":12,"text":"expected at most 1 MiB"}'
      ])
      const [status, text] = yield* post("/raed", "{}")
      assert.strictEqual(status, 404)
      assert.include(text, "expected a POST to one of: /read, /write, /cas")
    }).pipe(Effect.provide(served))
  )

  it.live("are documented on a self-contained page, generated from an OpenAPI document", () =>
    Effect.gen(function* () {
      const document = (yield* (yield* HttpClient.get("/openapi.json")).json) as {
        readonly paths: { readonly [path: string]: { readonly post: { readonly responses: object } } }
      }
      assert.hasAllKeys(document.paths, ["/read", "/write", "/cas"])
      assert.includeMembers(Object.keys(document.paths["/read"]!.post.responses), ["200", "400", "404", "409", "504"])
      const page = yield* (yield* HttpClient.get("/")).text
      assert.notMatch(page, /<(script|link|img)[^>]* (src|href)=/)
    }).pipe(Effect.provide(served))
  )
})

describe.each([
  ["a built-in node", "lin-kv"],
  ["a bridge", ""]
])("the HTTP server of %s", (_, challenge) => {
  it.live("is healthy only while its node is up and holds its lease, under any host name", () =>
    Effect.gen(function* () {
      let isHeld = true
      const { comeUp, url } = yield* serve(challenge, () => isHeld)
      const health = Effect.callback<string>((resume) => {
        get(`${url}/health`, { headers: { host: "bank" } }, async (response) =>
          resume(Effect.succeed(`${response.statusCode} ${(await response.toArray()).join("")}`))
        )
      })
      assert.strictEqual(yield* health, "503 {}")
      yield* comeUp
      assert.strictEqual(yield* health, "200 {}")
      isHeld = false
      assert.strictEqual(yield* health, "503 {}")
    })
  )

  it.live.each([
    ["/read/", 200],
    ["//read?key=1", 200],
    ["/%72ead", 200],
    ["/%", 404],
    ["/", 404],
    ["/%69nit/", 404]
  ] as const)("answers a POST to the path in %j with that status, and lets no other site embed it", ([path, status]) =>
    Effect.gen(function* () {
      const { url } = yield* serve(challenge)
      const response = yield* Effect.promise(() => fetch(url + path, { method: "POST" }))
      assert.deepStrictEqual(
        [response.status, response.headers.get("cross-origin-resource-policy")],
        [status, "same-origin"]
      )
    })
  )
})
