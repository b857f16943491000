import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { layer as singleNode } from "../../../../src/challenges/3-broadcast/singleNode.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as LocalClient from "../../../cli/http/LocalClient.ts"
import * as NodeProgram from "../../../../src/services/node/NodeProgram.ts"
import { TestTransport } from "../../../../src/services/transport/TestTransport.ts"
import { Transport } from "../../../../src/services/transport/Transport.ts"
import { echo, slow } from "../../../../test/support/services/testChallenges.ts"

const n0 = NodeId.make("n0")

/** Starts a node with a client in its process. */
const started = Effect.fnUntraced(function* (behaviour: NodeProgram.NodeLayer) {
  const { client, transport } = yield* LocalClient.make(n0, yield* Transport)
  yield* NodeProgram.run(behaviour).pipe(Effect.provideService(Transport, transport), Effect.forkScoped)
  const test = yield* TestTransport
  yield* test.request("c1", "n0", { type: "init", node_id: "n0", node_ids: ["n0"] })
  return client
})

describe("a client in the process of a node", () => {
  it.effect("is answered like any other client, without using the network", () =>
    Effect.gen(function* () {
      const client = yield* started(echo)
      const test = yield* TestTransport
      const sent = test.sent.length
      assert.deepStrictEqual(JSON.parse(yield* client.call("echo", { echo: [1] })), { echo: [1] })
      assert.strictEqual((yield* Effect.flip(client.call("echo", {}))).code, 12)
      assert.strictEqual((yield* Effect.flip(client.call("ehco", {}))).code, 10)
      assert.strictEqual(test.sent.length, sent)
      assert.strictEqual((yield* test.request("c1", "n0", { type: "echo", echo: 2 }))["echo"], 2 as never)
    }).pipe(Effect.scoped, Effect.provide(Transport.layerTest()))
  )

  it.effect("keeps a reply unchanged when the node's state changes", () =>
    Effect.gen(function* () {
      const client = yield* started(singleNode)
      yield* client.call("broadcast", { message: 1 })
      const read = yield* client.call("read", {})
      yield* client.call("broadcast", { message: 2 })
      assert.deepStrictEqual(JSON.parse(read), { messages: [1] })
    }).pipe(Effect.scoped, Effect.provide(Transport.layerTest()))
  )

  it.effect("has a longer timeout than calls between nodes, but a finite one", () =>
    Effect.gen(function* () {
      const client = yield* started(slow)
      const inTime = yield* Effect.forkScoped(client.call("slow", { millis: 4500 }))
      const late = yield* Effect.forkScoped(Effect.flip(client.call("slow", { millis: 5500 })))
      yield* TestClock.adjust("6 seconds")
      assert.strictEqual(yield* Fiber.join(inTime), "{}")
      assert.strictEqual((yield* Fiber.join(late))._tag, "Timeout")
    }).pipe(Effect.scoped, Effect.provide(Transport.layerTest()))
  )

  it.effect("is refused as temporarily unavailable until the node has started", () =>
    Effect.gen(function* () {
      const { client } = yield* LocalClient.make(n0, yield* Transport)
      assert.strictEqual((yield* Effect.flip(client.call("echo", { echo: 1 })))._tag, "TemporarilyUnavailable")
    }).pipe(Effect.scoped, Effect.provide(Transport.layerTest()))
  )
})
