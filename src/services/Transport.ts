/** Carries the messages of a node: over stdin and stdout, a simulated network, or in a test. */
import {
  Array,
  Cause,
  Context,
  Deferred,
  Effect,
  Exit,
  Fiber,
  Latch,
  Layer,
  Queue,
  Result,
  Schema,
  Stdio,
  Stream,
  type Scope
} from "effect"
import { parseJson } from "../protocol/Json.ts"
import { Message, MessageId, type Body } from "../protocol/Message.ts"
import { NodeId } from "../protocol/NodeId.ts"
import { Crash, toBody } from "../protocol/RpcError.ts"
import { excerpt, explain } from "../protocol/Text.ts"
import * as Policy from "./Policy.ts"

/**
 * The connection of a node to its network. The code of a node uses `Node` instead; only `NodeProgram.run` uses this.
 * Provide another transport to run nodes elsewhere.
 *
 * ```ts
 * Effect.provide(NodeProgram.run(layer), Layer.provide(Transport.layerStdio, NodeStdio.layer))
 * ```
 */
export class Transport extends Context.Service<
  Transport,
  {
    /**
     * Calls `onMessage` for each incoming message, in order, and runs the effect that it returns. Completes when no
     * more messages will come. `onMessage` usually does everything at once, and returns `Effect.void`. A transport is
     * run once.
     */
    run<R>(onMessage: (message: Message) => Effect.Effect<void, never, R>): Effect.Effect<void, never, R>

    /** Sends a message. May wait while the receiver is slow. */
    send(message: Message): Effect.Effect<void>

    /** Sends a message without waiting. Returns false if it cannot; `send` then handles and reports the problem. */
    sendUnsafe(message: Message): boolean
  }
>()("glomers/services/Transport") {
  /**
   * Lines of JSON on stdin and stdout, as Maelstrom uses them.
   *
   * Incoming chunks may end anywhere, even within a character. Lines have up to 64 Mi characters. A line that is not a
   * message is logged and dropped. Messages that wait while stdout is busy are written together. When too many wait,
   * stdin is not read until there is room again. Closing the layer's scope writes the waiting messages first, unless
   * stdout accepts nothing for `Policy.OutputGrace`.
   */
  static readonly layerStdio = Layer.effect(
    Transport,
    Effect.gen(function* () {
      const stdio = yield* Stdio.Stdio
      const grace = yield* Policy.OutputGrace
      const outgoing = yield* Queue.unbounded<string, Cause.Done>()
      const room = yield* Latch.make(true)
      let waiting = 0
      let writes = 0

      const writer = yield* Stream.fromQueue(outgoing).pipe(
        Stream.mapArray(joinLines),
        Stream.tap((write) =>
          Effect.suspend(() => {
            writes += 1
            waiting -= write.length
            return waiting < maxWaiting ? room.open : Effect.void
          })
        ),
        Stream.run(stdio.stdout({ endOnDone: true })),
        Effect.catch((error) =>
          Effect.logWarning("stdout is closed, replies can no longer be sent", error.message).pipe(ofTransport)
        ),
        Effect.ensuring(Effect.andThen(Queue.shutdown(outgoing), room.open)),
        Effect.forkDetach
      )
      const isStuck = Effect.suspend(() => {
        const before = writes
        return Effect.map(Effect.sleep(grace), () => writes === before)
      })
      const giveUp = Effect.repeat(isStuck, { until: (isStuck) => isStuck }).pipe(
        Effect.andThen(Effect.logWarning("stdout is not read, replies are lost").pipe(ofTransport)),
        Effect.andThen(Effect.forkDetach(Fiber.interrupt(writer)))
      )
      yield* Effect.addFinalizer(() =>
        Queue.end(outgoing).pipe(Effect.andThen(Effect.raceFirst(Fiber.await(writer), giveUp)))
      )

      const write = (message: string) => {
        const line = `${message}\n`
        if (Queue.offerUnsafe(outgoing, line)) {
          waiting += line.length
          if (waiting >= maxWaiting) {
            room.closeUnsafe()
          }
        }
      }

      const send = (message: Message): Effect.Effect<void> =>
        Result.match(encodeMessage(message), {
          onSuccess: (line) => {
            write(line)
            return room.await
          },
          onFailure: (error) =>
            Effect.logError("A message cannot be written", String(error)).pipe(
              Effect.annotateLogs({ type: message.body.type, to: message.dest }),
              ofTransport,
              Effect.andThen(message.body.in_reply_to === undefined ? Effect.void : send(unwritable(message)))
            )
        })

      return Transport.of({
        run: (onMessage) => {
          const receive = Effect.fnUntraced(function* (lines: ReadonlyArray<string>) {
            let bad = 0
            for (const line of lines) {
              const message = decodeMessage(line)
              if (Exit.isSuccess(message)) {
                const rest = onMessage(message.value)
                if (rest !== Effect.void) {
                  yield* rest
                }
              } else if (++bad <= maxLogged) {
                yield* dropLine(line, message.cause)
              }
            }
            if (bad > maxLogged) {
              yield* Effect.logWarning(`Dropped ${bad - maxLogged} more lines that are no messages`).pipe(ofTransport)
            }
          })
          let begun = ""
          return stdio.stdin.pipe(
            Stream.decodeText(),
            Stream.runForEach((text) => {
              const lines = text.split("\n")
              // A line that is too long is dropped anyway, so nothing is added to it.
              lines[0] = begun.length > maxLength ? begun : begun + lines[0]
              begun = lines.pop()!
              // Waits before handling the lines, not after, so the end of stdin is noticed even if there is no room.
              return Effect.andThen(room.await, receive(lines))
            }),
            Effect.andThen(Effect.suspend(() => receive(begun === "" ? [] : [begun]))),
            Effect.catch((error) => Effect.logError("stdin cannot be read", error.message).pipe(ofTransport)),
            Effect.raceFirst(Fiber.await(writer))
          )
        },
        send: (message) => Effect.suspend(() => send(message)),
        sendUnsafe: (message) => Result.isSuccess(Result.map(encodeMessage(message), write))
      })
    })
  )

  /**
   * A test delivers and receives the messages, by `TestTransport`. Each of `peers` answers the messages sent to it. Use
   * a `Simulation` for several nodes, or for time that passes by itself.
   */
  static readonly layerTest = (peers: TestPeers = {}): Layer.Layer<Transport | TestTransport> =>
    Layer.effectContext(makeTest(peers))
}

/** The number of characters that may wait for stdout before senders and further input have to wait as well. */
const maxWaiting = 1 << 20

/** The maximum number of bad lines that are logged per chunk of input. The others are counted. */
const maxLogged = 100

/** The approximate size of a write, in characters: the capacity of a pipe. Larger writes cost more memory than time. */
const writeSize = 1 << 16

const joinLines = (lines: ReadonlyArray<string>): Array.NonEmptyReadonlyArray<string> => {
  const writes: Array.NonEmptyArray<string> = [""]
  for (const line of lines) {
    const last = writes.length - 1
    if (writes[last]!.length >= writeSize) {
      writes.push(line)
    } else {
      writes[last] += line
    }
  }
  return writes
}

const dropLine = (line: string, cause: Cause.Cause<unknown>) =>
  Effect.logWarning("Dropped a line that is not a message", {
    reason: explain(Cause.squash(cause)),
    line: excerpt(line)
  }).pipe(ofTransport)

const ofTransport = Effect.annotateLogs({ component: "Transport" })

/** The maximum length of an incoming message. Strings are limited to 512 Mi characters. */
const maxLength = 64 << 20

const decodeJson = Schema.decodeUnknownExit(Message)

const beginsObject = /^\s*\{/

/** Parses, then decodes: this takes half the time of `Schema.fromJsonString`, and happens for every message. */
export const decodeMessage = (text: string): Exit.Exit<Message, unknown> => {
  if (text.length > maxLength) {
    return Exit.fail(`longer than ${maxLength >> 20} Mi characters`)
  }
  // Cheaper than the exception of the parser, for a flood of garbage.
  if (!beginsObject.test(text)) {
    return Exit.fail("not a JSON object")
  }
  const json = Result.try(() => parseJson(text))
  return Result.isSuccess(json) ? decodeJson(json.success) : Exit.fail("not JSON")
}

/** Fails if the text exceeds the maximum length of a string, or if the body is not JSON. */
export const encodeMessage = (message: Message) => Result.try(() => JSON.stringify(message))

/** The error to send in place of a reply that cannot be encoded. */
export const unwritable = ({ body: { in_reply_to }, ...envelope }: Message): Message => ({
  ...envelope,
  body: {
    ...toBody(new Crash({ text: "the answer cannot be written" })),
    ...(in_reply_to !== undefined && { in_reply_to })
  }
})

/** A message body, as tests write it. */
export interface TestBody {
  readonly type: string
  readonly [key: string]: unknown
}

/** Returns the body of the reply to a message from the node, or undefined for no reply. */
export type TestPeer = (message: Message) => Effect.Effect<TestBody | undefined>

/** Services and other nodes, by name. */
export interface TestPeers {
  readonly [name: string]: TestPeer
}

/**
 * The messages between a test and a node. Provided by `Transport.layerTest`. There is no network: the test acts as the
 * clients, the other nodes and the services.
 *
 * ```ts
 * const program = Effect.gen(function* () {
 *   const test = yield* TestTransport
 *   yield* Effect.forkScoped(NodeProgram.run(layer))
 *   yield* test.request("c1", "n0", { type: "init", node_id: "n0", node_ids: ["n0"] })
 *   yield* test.request("c1", "n0", { type: "broadcast", message: 7 })
 *   assert.deepStrictEqual((yield* test.request("c1", "n0", { type: "read" })).messages, [7])
 * })
 * program.pipe(Effect.scoped, Effect.provide(Transport.layerTest()))
 * ```
 */
export class TestTransport extends Context.Service<
  TestTransport,
  {
    /** All messages that the node has sent. */
    readonly sent: ReadonlyArray<Message>

    /** Waits for the next message that the node sends, except messages to `peers`. */
    readonly take: Effect.Effect<Message>

    /** Delivers a message to the node. */
    deliver(src: string, dest: string, body: TestBody): Effect.Effect<void>

    /** Delivers a request with a new id, and waits for the body of its reply. A string is the JSON text of a body. */
    request(src: string, dest: string, body: TestBody | string): Effect.Effect<Body>

    /** Ends the node's input. */
    readonly end: Effect.Effect<void>
  }
>()("glomers/services/TestTransport") {}

/** Starts without messages. Each of `peers` replies to the messages that the node sends to it. */
const makeTest = Effect.fnUntraced(function* (
  peers: TestPeers
): Effect.fn.Return<Context.Context<Transport | TestTransport>, never, Scope.Scope> {
  const scope = yield* Effect.scope
  const incoming = yield* Queue.unbounded<Message, Cause.Done>()
  const outgoing = yield* Queue.unbounded<Message>()
  const sent: Array<Message> = []
  const waiting = new Map<string, Deferred.Deferred<Body>>()
  let lastId = 1000

  const deliver: TestTransport["Service"]["deliver"] = (src, dest, body) =>
    Effect.asVoid(
      Queue.offer(incoming, throughJson({ src: NodeId.make(src), dest: NodeId.make(dest), body: body as Body }))
    )

  const answer = Effect.fnUntraced(function* (peer: TestPeer, message: Message) {
    const body = yield* peer(message)
    if (body !== undefined) {
      yield* deliver(message.dest, message.src, { in_reply_to: message.body.msg_id, ...body })
    }
  })

  const transport = Transport.of({
    run: (onMessage) => Stream.runForEach(Stream.fromQueue(incoming), onMessage),
    send: Effect.fnUntraced(function* (original) {
      const message = throughJson(original)
      sent.push(message)
      const peer = Object.hasOwn(peers, message.dest) ? peers[message.dest] : undefined
      if (peer !== undefined) {
        return yield* Effect.asVoid(Effect.forkIn(answer(peer, message), scope))
      }
      const request = waiting.get(`${message.dest} ${message.body.in_reply_to}`)
      if (request !== undefined) {
        yield* Deferred.succeed(request, message.body)
      }
      yield* Queue.offer(outgoing, message)
    }),
    sendUnsafe: () => false
  })

  const test = TestTransport.of({
    sent,
    take: Queue.take(outgoing),
    deliver,
    request: Effect.fnUntraced(function* (src, dest, body) {
      const id = MessageId.make(++lastId)
      const reply = yield* Deferred.make<Body>()
      waiting.set(`${src} ${id}`, reply)
      const parsed = parseJson(typeof body === "string" ? body : JSON.stringify(body)) as Body
      yield* Queue.offer(incoming, { src: NodeId.make(src), dest: NodeId.make(dest), body: { ...parsed, msg_id: id } })
      return yield* Deferred.await(reply)
    }),
    end: Effect.asVoid(Queue.end(incoming))
  })
  return Context.make(Transport, transport).pipe(Context.add(TestTransport, test))
})

/** A copy of a message, as it arrives after being encoded and decoded. */
const throughJson = (message: Message): Message => parseJson(JSON.stringify(message)) as Message
