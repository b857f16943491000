import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Fiber, Layer, Queue } from "effect"
import { TestClock } from "effect/testing"
import { Counter, Echo, Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import type { Body } from "../../../src/protocol/Message.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import type { RpcServer } from "../../../src/protocol/Rpcs.ts"
import { Abort, CustomError, TxnConflict } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"
import { makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"
import { answers, isError } from "../../support/services/replies.ts"
import { echo, slow } from "../../support/services/testChallenges.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import { settle, withTime } from "../../support/services/settle.ts"

describe("Handlers", () => {
  it.effect("refuses a type without a handler with NotSupported", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(echo)
      isError(yield* node.ask({ type: "frobnicate" }), 10, "frobnicate")
      isError(yield* node.ask({ type: "toString" }), 10, "toString")
    })
  )

  it.effect("refuses an invalid body with MalformedRequest, and names the field", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Layer.merge(
          echo,
          Node.serve(Kafka.poll, () => Effect.succeed({ msgs: {} }))
        )
      )
      isError(yield* node.ask({ type: "echo" }), 12, /^echo: /)
      isError(yield* node.ask({ type: "poll", offsets: { a: 0, b: -1 } }), 12, /^offsets\.b: /)
    })
  )

  it.effect("refuses a request while the waiting ones have too many characters, and accepts it afterwards", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Node.serve(Echo.echo, (request) => Effect.delay(Effect.succeed(request), "1 second")),
        { settings: Layer.succeed(NodeLimits, makeLimits({ waitingCharacters: 2_000 })) }
      )
      const ask = Effect.map(node.ask({ type: "echo", echo: "x".repeat(1_000) }), ({ code, type }) => code ?? type)
      const three = withTime(Effect.replicateEffect(ask, 3, { concurrency: "unbounded" }))
      assert.sameMembers([...(yield* three), ...(yield* three)], ["echo_ok", "echo_ok", 11, "echo_ok", "echo_ok", 11])
    })
  )

  it.effect.each([
    {
      what: "an interrupted fiber",
      wait: Effect.forkChild(Effect.never).pipe(Effect.tap(Fiber.interrupt), Effect.flatMap(Fiber.join))
    },
    { what: "a closed queue", wait: Queue.unbounded().pipe(Effect.tap(Queue.shutdown), Effect.flatMap(Queue.take)) }
  ])("names $what as a reason for an interrupted handler", ({ wait, what }) =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(Node.serve(Echo.echo, (request) => Effect.as(wait, request)))
      isError(yield* node.ask({ type: "echo", echo: "hi" }), 13, what)
    })
  )

  it.effect("addresses a reply to the sender of the request", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(echo, { id: "n3" })
      yield* node.take
      yield* node.deliver("c17", "n3", { type: "echo", msg_id: 5, echo: "hi" })
      assert.deepStrictEqual<unknown>(yield* node.take, {
        src: "n3",
        dest: "c17",
        body: { type: "echo_ok", in_reply_to: 5, echo: "hi" }
      })
    })
  )

  it.effect("passes the request's message to the handler", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Node.serve(Echo.echo, (_, { src, body }) => Effect.succeed({ echo: [src, body] }))
      )
      const { echo: seen } = yield* node.ask({ type: "echo", echo: 1, extra: true })
      const [src, body] = seen as [string, Body]
      assert.strictEqual(src, "c1")
      assert.deepInclude(body, { type: "echo", echo: 1, extra: true })
    })
  )

  it.effect("answers with the error that the handler fails with", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Node.serve(Echo.echo, ({ echo }) =>
          Effect.fail(
            echo === "custom"
              ? new CustomError({ code: 1234, text: "mine", details: { at: ["n1"] } })
              : new TxnConflict({ text: "try again" })
          )
        )
      )
      isError(yield* node.ask({ type: "echo", echo: 1 }), 30, "try again")
      assert.deepInclude(yield* node.ask({ type: "echo", echo: "custom" }), {
        type: "error",
        code: 1234,
        text: "mine",
        at: ["n1"]
      })
    })
  )

  for (const [how, broken] of [
    ["dies", () => Effect.die(new Error("a bug"))],
    [
      "throws before it returns an effect",
      () => {
        throw new Error("a bug")
      }
    ],
    [
      "throws while it runs",
      () =>
        Effect.sync(() => {
          throw new Error("a bug")
        })
    ]
  ] as const) {
    it.effect(`answers with Crash for a handler that ${how}, and keeps running`, () =>
      Effect.gen(function* () {
        const logs = LogRecorder.make()
        const node = yield* TestNode.start(
          Layer.mergeAll(
            echo,
            slow,
            Node.serve(Rpc.make("broken"), () => broken())
          ),
          { settings: logs.layer }
        )
        const pending = yield* Effect.forkChild(node.ask({ type: "slow", millis: 100 }), { startImmediately: true })
        isError(yield* node.ask({ type: "broken" }), 13, "a bug")
        assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { echo: 1 })
        yield* settle
        yield* TestClock.adjust(100)
        assert.strictEqual((yield* Fiber.join(pending)).type, "slow_ok")
        const entry = logs.entries.find(({ level, text }) => level === "Error" && text.includes("a bug"))
        assert.deepStrictEqual(entry?.annotations, { node: "n1", component: "Handlers", from: "c1", type: "broken" })
      })
    )
  }

  it.effect("answers with Crash if a handler's reply does not match its schema", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(
        Layer.merge(
          echo,
          Node.serve(Kafka.send, () => Effect.succeed({ offset: -1 }))
        )
      )
      isError(yield* node.ask({ type: "send", key: "k", msg: 1 }), 13, "offset|>= 0|greater")
      assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { echo: 1 })
    })
  )

  it.effect("does not let a slow handler hold up others", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(Layer.merge(echo, slow))
      yield* node.deliver("c1", "n1", { type: "slow", msg_id: 1, millis: 1000 })
      yield* node.deliver("c1", "n1", { type: "slow", msg_id: 2, millis: 500 })
      assert.deepInclude(yield* node.ask({ type: "echo", echo: 1 }), { echo: 1 })
      assert.deepStrictEqual(answers(node, 1, 2), [])
      yield* settle
      yield* TestClock.adjust("1 second")
      yield* settle
      assert.deepStrictEqual(
        answers(node, 1, 2).map((body) => body.in_reply_to as number),
        [2, 1]
      )
    })
  )

  it.effect("never replies to a request without an id", () =>
    Effect.gen(function* () {
      const handled: Array<unknown> = []
      const node = yield* TestNode.start(
        Layer.mergeAll(
          Node.serve(Echo.echo, ({ echo }) => Effect.sync(() => ({ echo: handled.push(echo) }))),
          Node.serve(Rpc.make("failing"), () => Effect.fail(new Abort({ text: "no" }))),
          Node.serve(Rpc.make("broken"), () => Effect.die("a bug"))
        ),
        { onFailure: () => Effect.void }
      )
      const before = node.sent.length
      for (const body of [
        { type: "echo", echo: "one-way" },
        { type: "echo" },
        { type: "failing" },
        { type: "broken" },
        { type: "unknown" },
        { type: "init", node_id: "n1", node_ids: ["n1"] }
      ]) {
        yield* node.deliver("c1", "n1", body)
      }
      yield* settle
      yield* node.ask({ type: "echo", echo: "last" })
      yield* settle
      assert.deepStrictEqual(handled, ["one-way", "last"])
      assert.lengthOf(node.sent, before + 1)
    })
  )

  it.effect("drops and logs a message for another node", () =>
    Effect.gen(function* () {
      const logs = LogRecorder.make()
      const node = yield* TestNode.start(echo, { nodeIds: ["n1", "n2"], settings: logs.layer })
      yield* node.deliver("c1", "n2", { type: "echo", msg_id: 1, echo: 1 })
      yield* node.ask({ type: "echo", echo: 2 })
      yield* settle
      assert.deepStrictEqual(answers(node, 1), [])
      const entry = logs.entries.find(({ level, text }) => level === "Warn" && text.includes("n2"))
      assert.deepStrictEqual(entry?.annotations, { node: "n1", component: "NodeProgram" })
    })
  )

  it.effect("drops an unexpected reply, and logs its sender", () =>
    Effect.gen(function* () {
      const logs = LogRecorder.make()
      const node = yield* TestNode.start(echo, { settings: logs.layer })
      const before = node.sent.length
      yield* node.deliver("n2", "n1", { type: "echo_ok", in_reply_to: 77, echo: 1 })
      yield* node.deliver("n2", "n1", { type: "error", in_reply_to: 78, code: 13 })
      yield* node.deliver("n2", "n1", { type: "echo", msg_id: 1, in_reply_to: 79, echo: 1 })
      yield* node.ask({ type: "echo", echo: 2 })
      yield* settle
      assert.lengthOf(node.sent, before + 1)
      const entries = logs.entries.filter(({ text }) => text.includes("no call waits for"))
      const annotations = { node: "n1", component: "PendingCalls", from: "n2" }
      assert.deepStrictEqual(
        entries.map((entry) => entry.annotations),
        [annotations, annotations, annotations]
      )
    })
  )

  const seconds: Readonly<Record<string, Layer.Layer<never, never, RpcServer | Node>>> = {
    "a group": Counter.toLayer({ add: () => Effect.succeed({}), read: () => Effect.succeed({ value: 2 }) }),
    "a single call": Node.serve(Counter.read, () => Effect.succeed({ value: 2 })),
    "a call among nodes": Layer.effectDiscard(Node.use((node) => node.handle(Counter.read, () => Effect.never)))
  }
  for (const [how, second] of Object.entries(seconds)) {
    it.effect(`dies if ${how} registers a second handler for a call, and names the call`, () =>
      Effect.gen(function* () {
        const first = Node.serve(Counter.read, () => Effect.succeed({ value: 1 }))
        const node = yield* TestNode.run(Layer.provideMerge(second, first))
        isError(yield* node.init, 13, "a second handler for read")
        const exit = yield* Fiber.await(node.program)
        assert.isTrue(Exit.isFailure(exit) && Cause.hasDies(exit.cause))
      })
    )
  }
})
