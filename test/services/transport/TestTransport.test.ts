import { assert, it } from "@effect/vitest"
import { Deferred, Effect } from "effect"
import { TestNode } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"

it.effect("the reply to a request in a fake peer's name reaches both the request and the peer", () =>
  Effect.gen(function* () {
    const received = yield* Deferred.make()
    const peers = { n2: ({ body }) => Effect.as(Deferred.succeed(received, body), undefined) }
    const node = yield* TestNode.start(Echo.toLayer({ echo: Effect.succeed }), { peers, strict: true })
    const reply = yield* node.request("n2", "n1", { type: "echo", echo: 7 })
    assert.include(reply, { type: "echo_ok", echo: 7 })
    assert.deepStrictEqual(yield* Deferred.await(received), reply)
  })
)
