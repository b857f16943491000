/** A payload shares its body with the keys of the protocol, so a field with one of their names could be overwritten. */
import { assert, describe, it } from "@effect/vitest"
import { Cause, Context, Effect, Exit, Layer, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Node, NodeId, OneWay, Rpc, RpcError } from "../../../src/index.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestNode from "../../support/services/TestNode.ts"

const peer = NodeId.make("n0")

const defectOf = (exit: Exit.Exit<unknown, unknown>) =>
  Exit.isFailure(exit) && Cause.hasDies(exit.cause) ? Cause.pretty(exit.cause) : "no defect"

const startCaller = Effect.map(
  TestNode.services({ nodeIds: ["n0", "n1"], peers: { n0: () => Effect.succeed({ type: "acquire_ok" }) } }),
  ({ context, node }) => ({ node, caller: Context.get(context, Node) })
)

describe("a field with the name of a reserved key", () => {
  it.effect.each(["type", "msg_id", "in_reply_to"])("makes a call die with its name: %s", (field) =>
    Effect.gen(function* () {
      const Acquire = Rpc.make("acquire", { request: { [field]: Schema.Int } })
      const { caller, node } = yield* startCaller
      const named = `the field "${field}" of acquire would lose its value -7`
      assert.include(defectOf(yield* Effect.exit(caller.call(Acquire, peer, { [field]: -7 }))), named)
      assert.include(defectOf(yield* Effect.exit(node.call(Acquire, { [field]: -7 }))), named)
      assert.notInclude(
        node.sent.map(({ body }) => body.type),
        "acquire"
      )
    })
  )

  it.effect("makes the sender of a one-way message die", () =>
    Effect.gen(function* () {
      const send = (yield* startCaller).caller.send(OneWay.make("news", { type: Schema.String }), peer, {
        type: "good"
      })
      assert.include(defectOf(yield* Effect.exit(send)), 'the field "type" of news')
    })
  )

  it.effect.each(["msg_id", "in_reply_to"])("makes the sender of a one-way message die if it is a text: %s", (field) =>
    Effect.gen(function* () {
      const Post = OneWay.make("post", { [field]: Schema.String })
      const send = (yield* startCaller).caller.send(Post, peer, { [field]: "m-1" })
      assert.include(defectOf(yield* Effect.exit(send)), `the field "${field}" of post would lose its value "m-1"`)
    })
  )

  it.effect.each(["msg_id", "in_reply_to"])("reaches the receiver of a one-way message as an integer: %s", (field) =>
    Effect.gen(function* () {
      const [Go, Post] = [Rpc.make("go"), OneWay.make("post", { [field]: Schema.Int })]
      const received: Array<unknown> = []
      const layer = Layer.merge(
        Node.serve(Go, () => Node.use(({ send }) => Effect.as(send(Post, peer, { [field]: 7 }), {}))),
        Layer.effectDiscard(Node.use(({ receive }) => receive(Post, (post) => Effect.sync(() => received.push(post)))))
      )
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.call("n1", Go, {})
      yield* TestClock.adjust("10 millis")
      assert.deepStrictEqual(received, [{ [field]: 7 }])
    })
  )

  it.effect("is not assumed in a reply whose type also has a receiver", () =>
    Effect.gen(function* () {
      const { caller } = yield* startCaller
      yield* caller.receive(OneWay.make("acquire_ok"), () => Effect.void)
      assert.isTrue(yield* withTime(Effect.isSuccess(caller.call(Rpc.make("acquire"), peer, {}))))
    })
  )

  it.effect("turns a reply into a crash that names it, if its msg_id is a text", () =>
    Effect.gen(function* () {
      const Enqueue = Rpc.make("enqueue", { reply: { msg_id: Schema.String } })
      const node = yield* TestNode.start(Node.serve(Enqueue, () => Effect.succeed({ msg_id: "m-1" })))
      assert.include((yield* Effect.flip(node.call(Enqueue, {}))).text, 'the field "msg_id" of enqueue_ok')
    })
  )

  it.effect("is left out of a request that passes a reply without fields on", () =>
    Effect.gen(function* () {
      const Acquire = Rpc.make("acquire")
      const { caller, node } = yield* startCaller
      yield* withTime(Effect.flatMap(caller.call(Acquire, peer, {}), (reply) => caller.call(Acquire, peer, reply)))
      const requests = node.sent.filter(({ body }) => body.type === "acquire")
      assert.deepStrictEqual(
        requests.map(({ body }) => "in_reply_to" in body),
        [false, false]
      )
    })
  )

  it.effect.each(["type", "in_reply_to"])("turns a reply into a crash that names it: %s", (field) =>
    Effect.gen(function* () {
      const Acquire = Rpc.make("acquire", { reply: { [field]: Schema.Int } })
      const node = yield* TestNode.start(Node.serve(Acquire, () => Effect.succeed({ [field]: -7 })))
      const error = yield* Effect.flip(node.call(Acquire, {}))
      assert.strictEqual(error._tag, "Crash")
      assert.include(error.text, `the field "${field}" of acquire_ok`)
    })
  )

  it.effect.each(["type", "code", "text", "msg_id", "in_reply_to"])("is reported in an error's details: %s", (field) =>
    Effect.gen(function* () {
      const Acquire = Rpc.make("acquire")
      const defects: Array<string> = []
      const node = yield* TestNode.start(
        Node.serve(Acquire, () => Effect.fail(new RpcError.Abort({ text: "held", details: { [field]: -7 } }))),
        { onFailure: (cause) => Effect.sync(() => void defects.push(Cause.pretty(cause))) }
      )
      assert.include(yield* Effect.flip(node.call(Acquire, {})), { _tag: "Abort", text: "held" })
      assert.lengthOf(defects, 1)
      assert.include(defects[0], `the field "${field}" of an error's details`)
    })
  )

  it.effect("is not assumed in a request and a reply without fields that a node passes on", () =>
    Effect.gen(function* () {
      const [Go, Acquire] = [Rpc.make("go"), Rpc.make("acquire")]
      const node = yield* TestNode.start(
        Node.serve(Go, (request) => Node.use(({ call }) => call(Acquire, peer, request))),
        { nodeIds: ["n0", "n1"], peers: { n0: () => Effect.succeed({ type: "acquire_ok" }) } }
      )
      assert.strictEqual((yield* node.ask({ type: "go" })).type, "go_ok")
    })
  )

  it.effect("works if it loses nothing", () =>
    Effect.gen(function* () {
      const Acquire = Rpc.make("acquire", {
        request: { type: Schema.Literal("acquire"), msg_id: Schema.optionalKey(Schema.Int) },
        reply: { type: Schema.Literal("acquire_ok"), in_reply_to: Schema.optional(Schema.Int), msg_id: Schema.Int }
      })
      const node = yield* TestNode.start(
        Node.serve(Acquire, ({ msg_id }) => Effect.succeed({ type: "acquire_ok", in_reply_to: msg_id, msg_id: 7 }))
      )
      assert.include(yield* node.call(Acquire, { type: "acquire" }), { type: "acquire_ok", msg_id: 7 })
    })
  )
})
