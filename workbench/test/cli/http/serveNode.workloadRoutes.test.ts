import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpBody, HttpClient, HttpRouter } from "effect/http"
import * as WorkloadRoutes from "../../../cli/http/serveNode.ts"
import { KeyValue } from "../../../../src/protocol/Services.ts"
import type { Body } from "../../../../src/protocol/Message.ts"
import { CustomError, KeyDoesNotExist, PreconditionFailed, Timeout } from "../../../../src/protocol/RpcError.ts"
import type { LocalClient } from "../../../cli/http/LocalClient.ts"

/** A node that returns each request, and fails for some keys. */
const client: LocalClient = {
  call: (type, payload) => {
    const details = { key: "k" }
    switch (payload["key"]) {
      case "absent":
        return Effect.fail(new KeyDoesNotExist({ text: "no such key" }))
      case "changed":
        return Effect.fail(new PreconditionFailed({ text: "is 7", details }))
      case "late":
        return Effect.fail(new Timeout({ text: "no reply" }))
      case "other":
        return Effect.fail(new CustomError({ code: 1000, text: "other" }))
      default:
        return Effect.succeed({ type: `${type}_ok`, in_reply_to: 1, payload } as unknown as Body)
    }
  }
}

const served = HttpRouter.serve(WorkloadRoutes.routes("n0", "A store.", KeyValue.calls, client), {
  disableListenLog: true,
  disableLogger: true
}).pipe(Layer.provideMerge(NodeHttpServer.layerTest))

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
