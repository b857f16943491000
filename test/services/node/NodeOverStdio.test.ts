import { assert, describe, it } from "@effect/vitest"
import { vi } from "vitest"
import { Deferred, Effect, Fiber, Latch, Layer, Schedule, Sink, Stdio, Stream } from "effect"
import { TestClock } from "effect/testing"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { Node } from "../../../src/services/Node.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import { makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"
import { echo } from "../../support/services/testChallenges.ts"
import { brokenPipe, bytes, line, recording, request, textInput } from "../../support/services/TestStdio.ts"
import { settle } from "../../support/services/settle.ts"

/** These nodes have no test transport, so the clock does not wait for their fibers. */
const pass = (duration) => Effect.andThen(settle, TestClock.adjust(duration))

/** A whole node between a stdin and a stdout. */
const program = (stdio: Partial<Stdio.Stdio>, layer: NodeProgram.NodeLayer = echo) =>
  NodeProgram.run(layer).pipe(
    Effect.provide(Transport.layerStdio.pipe(Layer.provide(Stdio.layerTest(stdio)))),
    Effect.provide(LogRecorder.make().layer)
  )

const init = `{"src":"c0","dest":"n1","body":{"type":"init","msg_id":0,"node_id":"n1","node_ids":["n1"]}}\n`

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i)

/** The requests with these ids as they are written. */
const lines = (ids: ReadonlyArray<number>) => ids.map((id) => line(request(id)))

/** A stdout that takes nothing until `isRead` opens. */
const stalled = () => {
  const [output, isRead] = [recording(), Latch.makeUnsafe()]
  const stdout = () =>
    Sink.forEach((write: string | Uint8Array) => isRead.whenOpen(Effect.sync(() => output.record(write))))
  return { messages: output.messages, isRead, stdout }
}

describe("a node on stdin and stdout", () => {
  it.effect("answers every request that arrived before stdin ended, despite invalid lines in between", () =>
    Effect.gen(function* () {
      const output = recording()
      const requests = lines(range(1, 5000)).map((line, i) => (i % 7 === 0 ? `junk ${i}\n\n${line}` : line))
      yield* program({
        stdin: textInput(init, requests.join("")),
        stdout: () => output.stdout
      })
      assert.deepStrictEqual<unknown>(
        output.messages().map(({ body }) => [body.in_reply_to, body.type]),
        [[0, "init_ok"], ...range(1, 5000).map((id) => [id, "echo_ok"])]
      )
    })
  )

  it.effect("stops reading while stdout is full, and answers all requests once it drains", () =>
    Effect.gen(function* () {
      const output = recording()
      const released = yield* Deferred.make<void>()
      let read = 0
      const node = yield* Effect.forkChild(
        program({
          stdin: Stream.range(0, 999).pipe(
            Stream.rechunk(1),
            // A node that is still starting reads on without writing, so the test lets it start first.
            Stream.tap((i) => (i === 1 ? settle : Effect.void)),
            Stream.map((i) => {
              read += 50
              return bytes((i === 0 ? init : "") + lines(range(i * 50 + 1, i * 50 + 50)).join(""))
            })
          ),
          stdout: () =>
            Sink.forEach((write: string | Uint8Array) =>
              Effect.andThen(
                Deferred.await(released),
                Effect.sync(() => output.record(write))
              )
            )
        })
      )
      let before = -1
      while (before !== read) {
        before = read
        yield* settle
      }
      const readUnderPressure = read
      yield* Deferred.succeed(released, undefined)
      yield* Fiber.join(node)
      assert.isBelow(readUnderPressure, 25_000)
      assert.deepStrictEqual(
        output
          .messages()
          .map(({ body }) => body.in_reply_to as number)
          .toSorted((a, b) => a - b),
        range(0, 50_000)
      )
    })
  )

  it.effect("encodes no reply that had to wait while stdout is overfull, and still writes all before it ends", () =>
    Effect.gen(function* () {
      const { isRead, messages, stdout } = stalled()
      const stringify = yield* Effect.acquireRelease(
        Effect.sync(() => vi.spyOn(JSON, "stringify")),
        (spy) => Effect.sync(() => spy.mockRestore())
      )
      const waiting = Node.serve(Echo.echo, () => Effect.delay(Effect.succeed({ echo: "x".repeat(1_000) }), 10))
      const node = yield* program({ stdin: textInput(init, lines(range(1, 50)).join("")), stdout }, waiting).pipe(
        Effect.provideService(NodeLimits, makeLimits({ outputCharacters: 1_000, overfullCharacters: 5_000 })),
        Effect.forkChild
      )
      yield* Effect.replicateEffect(pass("50 millis"), 4)
      const encoded = stringify.mock.calls.filter(([value]) => value?.body?.type === "echo_ok")
      yield* Effect.andThen(isRead.open, Fiber.join(node))
      assert.lengthOf(encoded, 5)
      assert.sameMembers(
        messages().map(({ body }) => body.in_reply_to as number),
        range(0, 50)
      )
    })
  )

  it.effect("answers with error 13 in place of a long reply, while too many characters of replies wait", () =>
    Effect.gen(function* () {
      const { isRead, messages, stdout } = stalled()
      const waiting = Node.serve(Echo.echo, () => Effect.delay(Effect.succeed({ echo: "x".repeat(10_000) }), 10))
      const limits = makeLimits({ outputCharacters: 1_000, overfullCharacters: 5_000, waitingCharacters: 30_000 })
      const node = yield* program({ stdin: textInput(init, lines(range(1, 7)).join("")), stdout }, waiting).pipe(
        Effect.provideService(NodeLimits, limits),
        Effect.forkChild
      )
      yield* Effect.replicateEffect(pass("50 millis"), 4)
      yield* Effect.andThen(isRead.open, Fiber.join(node))
      // One reply is encoded, and three wait.
      assert.deepStrictEqual(
        messages().map(({ body }) => body.code ?? body.type),
        ["init_ok", "echo_ok", "echo_ok", "echo_ok", "echo_ok", 13, 13, 13]
      )
      assert.strictEqual(
        messages().at(-1)!.body.text,
        "the answer cannot be written: it is too long for the full output"
      )
    })
  )

  it.effect("repeats the request of a call only after its last copy has left", () =>
    Effect.gen(function* () {
      const { isRead, messages, stdout } = stalled()
      const options = { schedule: Schedule.spaced("1 second") }
      const call = Node.use((node) => node.call(Echo.echo, NodeId.make("n2"), { echo: "again" }, options))
      const calling = Layer.effectDiscard(Effect.forkScoped(Effect.delay(call, "1 second")))
      yield* Effect.forkChild(program({ stdin: Stream.concat(textInput(init), Stream.never), stdout }, calling))
      const copies = () => messages().filter(({ dest }) => dest === "n2").length
      yield* Effect.replicateEffect(pass("1 second"), 5)
      yield* Effect.andThen(isRead.open, settle)
      assert.strictEqual(copies(), 1)
      yield* pass("1 second")
      assert.strictEqual(copies(), 2)
    })
  )

  it.effect("stops while stdout is full, although an interrupted request still needs its error reply", () =>
    Effect.gen(function* () {
      const { isRead, stdout } = stalled()
      const layer = Node.serve(Echo.echo, ({ echo }) =>
        echo === "wait" ? Effect.never : Effect.delay(Effect.succeed({ echo }), 10)
      )
      const requests = textInput(init, line(request(1, "wait")) + line(request(2, "x".repeat(2_000))))
      const node = yield* program({ stdin: Stream.concat(requests, Stream.never), stdout }, layer).pipe(
        Effect.provideService(NodeLimits, makeLimits({ outputCharacters: 1_000 })),
        Effect.forkChild
      )
      yield* Effect.replicateEffect(pass("50 millis"), 2)
      node.interruptUnsafe()
      yield* Effect.replicateEffect(pass("1 second"), 10)
      const exit = node.pollUnsafe()
      yield* isRead.open
      assert.isDefined(exit)
    })
  )

  it.effect("stops reading bad requests while stdout is full, and refuses all of them once it drains", () =>
    Effect.gen(function* () {
      const { isRead, messages, stdout } = stalled()
      let read = 0
      // No `init` precedes these requests.
      const stdin = Stream.range(1, 200).pipe(
        Stream.rechunk(1),
        Stream.map(() => bytes(line(request(++read))))
      )
      const node = yield* program({ stdin, stdout }).pipe(
        Effect.provideService(NodeLimits, makeLimits({ outputCharacters: 1_000 })),
        Effect.forkChild
      )
      yield* settle
      const readUnderPressure = read
      yield* Effect.andThen(isRead.open, Fiber.join(node))
      assert.isBelow(readUnderPressure, 25)
      assert.deepStrictEqual<unknown>(
        messages().map(({ body }) => [body.in_reply_to, body.code]),
        range(1, 200).map((id) => [id, 11])
      )
    })
  )

  it.effect("ends quietly when stdout is closed", () =>
    Effect.gen(function* () {
      yield* program({
        stdin: Stream.concat(textInput(init, line(request(1))), Stream.never),
        stdout: () => Sink.fail(brokenPipe)
      })
    })
  )
})
