import { assert, describe, it } from "@effect/vitest"
import { Array, Deferred, Duration, Effect, Fiber, Layer, Ref, Schema, Sink, Stdio, Stream } from "effect"
import { TestClock } from "effect/testing"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { Body } from "../../../src/protocol/Message.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Node } from "../../../src/services/Node.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import * as Lifecycle from "../../../src/services/node/Lifecycle.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"
import { isError } from "../../support/services/replies.ts"
import { echo } from "../../support/services/testChallenges.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import { brokenPipe, bytes, open, recording, request, textInput } from "../../support/services/TestStdio.ts"
import { settle, withTime } from "../../support/services/settle.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

const init = `{"src":"c0","dest":"n1","body":{"type":"init","msg_id":0,"node_id":"n1","node_ids":["n1"]}}\n`

/** An echo request whose payload is this JSON text. */
const asks = (id: number, payload: string) =>
  `{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":${id},"echo":${payload}}}\n`

const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels)

/** Runs a node until the end of this input, and returns its output and its log. */
const answers = Effect.fnUntraced(function* (stdin: Stdio.Stdio["stdin"], behaviour: NodeProgram.NodeLayer = echo) {
  const output = recording()
  const logs = LogRecorder.make()
  yield* NodeProgram.run(behaviour).pipe(
    Effect.provide(Transport.layerStdio.pipe(Layer.provide(Stdio.layerTest({ stdin, stdout: () => output.stdout })))),
    Effect.provide(logs.layer)
  )
  return { written: output.writes.join(""), bodies: output.messages().map(({ body }) => body), logs: logs.entries }
})

const idsAndTypes = (bodies: ReadonlyArray<Body>) => bodies.map((body) => [body.in_reply_to, body["code"] ?? body.type])

describe("a node and hostile input", () => {
  it.effect("refuses a value that is nested too deeply, and answers the next request", () =>
    Effect.gen(function* () {
      const { bodies } = yield* answers(
        textInput(init, asks(1, nested(20_000)), asks(2, nested(1_001)), asks(3, nested(1_000)), asks(4, "1"))
      )
      assert.deepStrictEqual<unknown>(idsAndTypes(bodies), [
        [0, "init_ok"],
        [1, 12],
        [2, 12],
        [3, "echo_ok"],
        [4, "echo_ok"]
      ])
    })
  )

  it.effect("returns integers of any size exactly as they were written", () =>
    Effect.gen(function* () {
      const payload = `[9007199254740993,-12345678901234567890,{"a":18446744073709551615},"9007199254740993",1e300]`
      const { written } = yield* answers(textInput(init, asks(1, payload)))
      assert.include(written, payload.replace("1e300", "1e+300"))
    })
  )

  it.effect("keeps integers of more than 53 bits in a test node too", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(echo)
      const reply = yield* node.ask({ type: "echo", echo: parseJson("9007199254740993") })
      assert.strictEqual(JSON.stringify(reply["echo"]), "9007199254740993")
    })
  )

  it.effect("answers with an error if the reply cannot be serialized", () =>
    Effect.gen(function* () {
      const circular: { self?: unknown } = {}
      circular.self = circular
      const broken = Node.serve({ ...Echo.echo, reply: Schema.Any }, () => Effect.succeed(circular))
      const { bodies, logs } = yield* answers(textInput(init, asks(1, "1"), asks(2, "2")), broken)
      assert.deepStrictEqual<unknown>(idsAndTypes(bodies), [
        [0, "init_ok"],
        [1, 13],
        [2, 13]
      ])
      assert.isTrue(logs.some(({ level, text }) => level === "Error" && text.includes("cannot be written")))
    })
  )

  it.effect("drops and logs a line of more than 64 Mi characters, and answers the next request", () =>
    Effect.gen(function* () {
      const mebibyte = bytes(" ".repeat(1 << 20))
      const long = Stream.range(1, 65).pipe(Stream.map(() => mebibyte))
      const { bodies, logs } = yield* answers(
        Stream.concat(Stream.concat(textInput(init), long), textInput(`x\n${asks(1, "1")}`))
      )
      assert.deepStrictEqual<unknown>(idsAndTypes(bodies), [
        [0, "init_ok"],
        [1, "echo_ok"]
      ])
      assert.isTrue(logs.some(({ text }) => text.includes("longer than 64 Mi characters")))
    })
  )

  it.effect("refuses a client's request that is longer than a line, even if its id comes last", () =>
    Effect.gen(function* () {
      const mebibyte = bytes("x".repeat(1 << 20))
      const { bodies } = yield* answers(
        textInput(init, `{"body":{"type":"echo","echo":"`).pipe(
          Stream.concat(Stream.map(Stream.range(1, 65), () => mebibyte)),
          Stream.concat(textInput(`","msg_id":1},"src":"c1","dest":"n1"}\n`, asks(2, "1")))
        )
      )
      assert.deepStrictEqual<unknown>(idsAndTypes(bodies), [
        [0, "init_ok"],
        [1, 12],
        [2, "echo_ok"]
      ])
      assert.strictEqual(bodies[1]!["text"], "the request is longer than 32 Mi characters")
    })
  )

  it.effect("counts invalid lines instead of logging thousands of them", () =>
    Effect.gen(function* () {
      const { logs } = yield* answers(textInput(init, "garbage\n".repeat(5_000)))
      assert.isBelow(logs.length, 200)
      assert.isTrue(logs.some(({ text }) => text.includes("Dropped 4900 more lines")))
    })
  )
})

describe("a node whose handlers wait", () => {
  it.effect("keeps 20,000 requests, refuses the next without running it, and takes requests again later", () =>
    Effect.gen(function* () {
      const released = yield* Deferred.make<void>()
      let started = 0
      const node = yield* TestNode.start(
        Node.serve(Echo.echo, ({ echo }) => (started++, Effect.as(Deferred.await(released), { echo })))
      )
      yield* Effect.replicateEffect(node.deliver("c2", "n1", { type: "echo", echo: 1 }), defaultLimits.waitingRequests)
      isError(yield* withTime(node.ask({ type: "echo", echo: 2 }), "100 millis"), 11, "already waiting")
      assert.strictEqual(started, defaultLimits.waitingRequests)

      yield* Effect.andThen(Deferred.succeed(released, undefined), settle)
      assert.deepInclude(yield* node.ask({ type: "echo", echo: 3 }), { echo: 3 })
    }).pipe(Effect.provideService(Lifecycle.ShutdownGrace, Duration.zero))
  )
})

describe("a node whose stdout is not read", () => {
  it.effect.each(["its input ends", "it is told to stop"])("exits when %s, and logs the consequence", (when) =>
    Effect.gen(function* () {
      const logs = LogRecorder.make()
      const requests = textInput(init, asks(1, "1").repeat(50_000))
      const stdio = Stdio.layerTest({
        stdin: when === "its input ends" ? requests : Stream.concat(requests, Stream.never),
        stdout: () => Sink.forEach(() => Effect.never)
      })
      const node = yield* NodeProgram.run(echo).pipe(
        Effect.provide(Transport.layerStdio.pipe(Layer.provide(stdio))),
        Effect.provide(logs.layer),
        Effect.forkChild
      )
      yield* settle
      assert.isUndefined(node.pollUnsafe())
      if (when === "it is told to stop") {
        node.interruptUnsafe()
        yield* settle
      }
      yield* TestClock.adjust("10 seconds")
      assert.isDefined(node.pollUnsafe())
      assert.isTrue(logs.entries.some(({ text }) => text.includes("stdout is not read, replies are lost")))
    })
  )

  it.effect("stops answering within a chunk of short requests for long replies", () =>
    Effect.gen(function* () {
      const answered = yield* Ref.make(0)
      const reply = { echo: "x".repeat(1 << 20) }
      const long = Node.serve(Echo.echo, () =>
        Effect.as(
          Ref.update(answered, (count) => count + 1),
          reply
        )
      )
      const stdin = textInput(init, asks(1, "1").repeat(100))
      const stdio = Stdio.layerTest({ stdin, stdout: () => Sink.forEach(() => Effect.never) })
      const node = yield* NodeProgram.run(long).pipe(
        Effect.provide([Layer.provide(Transport.layerStdio, stdio), LogRecorder.make().layer]),
        Effect.forkChild
      )
      yield* settle
      assert.isAtLeast(yield* Ref.get(answered), 16)
      assert.isBelow(yield* Ref.get(answered), 40)
      yield* withTime(Fiber.interrupt(node))
    })
  )

  it.effect("blocks senders while stdout is full, except for replies", () =>
    Effect.gen(function* () {
      const released = yield* Deferred.make<void>()
      const { transport } = yield* open({ stdout: Sink.forEach(() => Deferred.await(released)) })
      const id = NodeId.make("n1")
      const message = { src: id, dest: id, body: { type: "news", text: "x".repeat(2 << 20) } }
      assert.isTrue(transport.sendUnsafe(message))
      const sending = yield* Effect.forkChild(transport.send(message), { startImmediately: true })
      yield* settle
      assert.isUndefined(sending.pollUnsafe())
      yield* Deferred.succeed(released, undefined)
      yield* Fiber.join(sending)
    })
  )
})

/** A transport whose stdout takes the first message and then blocks, with so much behind it that it is overfull. */
const overfull = Effect.gen(function* () {
  const output = recording()
  const released = yield* Deferred.make<void, typeof brokenPipe>()
  const { close, transport } = yield* open({
    stdout: Sink.forEach((piece: string | Uint8Array) =>
      Effect.map(Deferred.await(released), () => output.record(piece))
    )
  })
  yield* Effect.addFinalizer(() => Deferred.succeed(released, undefined))
  yield* Effect.andThen(transport.send(request(0)), settle)
  transport.sendUnsafe(request(0, "x".repeat(16 << 20)))
  /** Lets stdout be read again, and returns how many messages follow those two. */
  const drain = Deferred.succeed(released, undefined).pipe(
    Effect.andThen(settle),
    Effect.andThen(close),
    Effect.map(() => output.messages().length - 2)
  )
  return { drain, released, transport }
})

describe("a stdout that is overfull", () => {
  it.effect("keeps no copies of a request that is sent again and again", () =>
    Effect.gen(function* () {
      const { drain, transport } = yield* overfull
      const attempt = Effect.timeoutOption(transport.send(request(1)), "300 millis")
      yield* Effect.forkChild(Effect.replicateEffect(attempt, 100))
      yield* Effect.replicateEffect(TestClock.adjust("300 millis"), 99)
      assert.strictEqual(yield* drain, 1)
    })
  )

  it.effect("keeps the messages of 10,000 senders, and drops the next one", () =>
    Effect.gen(function* () {
      const { drain, transport } = yield* overfull
      yield* Effect.forEach(Array.range(1, defaultLimits.startingRequests + 1), (id) =>
        Effect.forkChild(transport.send(request(id)))
      )
      yield* settle
      assert.strictEqual(yield* drain, defaultLimits.startingRequests)
    })
  )

  it.effect("releases its senders when it is closed", () =>
    Effect.gen(function* () {
      const { released, transport } = yield* overfull
      const sending = yield* Effect.forkChild(transport.send(request(1)), { startImmediately: true })
      yield* Effect.andThen(Deferred.fail(released, brokenPipe), settle)
      assert.isDefined(sending.pollUnsafe())
    }).pipe(Effect.provide(LogRecorder.make().layer))
  )
})
