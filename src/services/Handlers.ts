/** Server side of a node: dispatches messages to their handlers and answers with the result. */
import { Cause, Effect, Exit, FiberSet, Option, Schema } from "effect"
import { explain } from "../protocol/Text.ts"
import type { Message } from "../protocol/Message.ts"
import type { AnyOneWay, Receiver } from "../protocol/OneWay.ts"
import { encoder, type Payload, toJson } from "../protocol/Payload.ts"
import type { AnyRpc } from "../protocol/Rpc.ts"
import { Crash, MalformedRequest, NotSupported, type RpcError, toBody } from "../protocol/RpcError.ts"
import type { Handler } from "../protocol/Rpcs.ts"
import * as Tracing from "./Tracing.ts"
import type { Transport } from "./Transport.ts"

/** The registered handlers of a node, and the fibers in which they run. */
export interface Handlers extends Effect.Success<ReturnType<typeof make>> {}

/** Makes an empty registry. Closing the scope interrupts all running handlers. */
export const make = Effect.fnUntraced(function* (transport: Transport["Service"]) {
  const running = yield* FiberSet.make<unknown, unknown>()
  const byType = new Map<string, (message: Message) => Effect.Effect<void>>()
  const oneWays = new Set<string>()

  /** Runs `handler` for each message of a type, and then `finish`, which is not interrupted. */
  const register = Effect.fnUntraced(function* <A, Env>(
    type: string,
    handler: (message: Message) => Effect.Effect<A, RpcError, Env>,
    finish: (message: Message, exit: Exit.Exit<A, RpcError>) => Effect.Effect<void>
  ) {
    if (byType.has(type)) {
      return yield* Effect.die(new Error(`a second handler for ${type}`))
    }
    const run = yield* FiberSet.runtime(running)<Env>()
    byType.set(type, (message) => {
      const work = handler(message)
      // `Effect.succeed` and `Effect.fail` need no fiber. With a fiber, an echo takes a third more CPU time.
      if (Exit.isExit(work)) {
        return finish(message, work as Exit.Exit<A, RpcError>)
      }
      run(Effect.onExit(work, (exit) => finish(message, exit)))
      return Effect.void
    })
  })

  return {
    /** Registers the handler of an RPC: the implementation of `RpcServer`. */
    handle: Effect.fnUntraced(function* <R extends AnyRpc, Env = never>(rpc: R, handler: Handler<R, Env>) {
      const encode = encoder(rpc.reply)
      const traced = (yield* Tracing.isOn) ? withSpan(rpc, handler) : handler
      yield* register(rpc.type, decoding(rpc.request, traced), (request, exit) => {
        if (Exit.isFailure(exit)) {
          return fail(transport, request, exit.cause)
        }
        let payload: Payload
        try {
          payload = encode(exit.value)
        } catch (defect) {
          return crash(transport, request, Cause.die(defect))
        }
        const message = replyTo(request, rpc.replyType, payload)
        // Most replies can be sent without waiting, and then need no further effect.
        return message === undefined || transport.sendUnsafe(message) ? Effect.void : transport.send(message)
      })
    }),

    /** Registers the receiver of a one-way message: the implementation of `Node.receive`. */
    receive: Effect.fnUntraced(function* <M extends AnyOneWay, Env = never>(oneWay: M, receiver: Receiver<M, Env>) {
      const receive = decoding(oneWay.payload, receiver)
      /** A message with an id expects a reply, which a one-way message never gets. */
      const receiveRequest = (message: Message) => Effect.andThen(logUnanswered(message), receive(message))
      yield* register(
        oneWay.type,
        (message) => (message.body.msg_id === undefined ? receive(message) : receiveRequest(message)),
        (message, exit) => (Exit.isFailure(exit) ? logFailure(message, exit.cause) : Effect.void)
      )
      oneWays.add(oneWay.type)
    }),

    /** Whether a receiver is registered for one-way messages of this type. */
    receives: (type: string): boolean => oneWays.has(type),

    /**
     * Starts the handler of a message in a fiber of its own, and does not wait for it. The returned effect has to be
     * run: it sends a reply that is ready at once, or refuses a type without a handler with `NotSupported`.
     */
    dispatch: (message: Message): Effect.Effect<void> =>
      byType.get(message.body.type)?.(message) ??
      refuse(transport, message, new NotSupported({ text: `no handler for ${message.body.type}` })),

    /** Completes when no handler is running. */
    awaitIdle: FiberSet.awaitEmpty(running),

    /** Interrupts all running handlers. Their requests are answered with `Crash`, so no caller waits for a timeout. */
    interruptAll: FiberSet.clear(running)
  }
})

/** Decodes the body of a message for `handler`. An exception of the handler becomes a defect. */
const decoding = <P, A, E, Env>(
  schema: Schema.Codec<P, unknown>,
  handler: (payload: P, message: Message) => Effect.Effect<A, E, Env>
): ((message: Message) => Effect.Effect<A, E | MalformedRequest, Env>) => {
  const decode = Schema.decodeUnknownExit(toJson(schema))
  return (message) => {
    const payload = decode(message.body)
    if (Exit.isFailure(payload)) {
      return Effect.fail(new MalformedRequest({ text: explain(Cause.squash(payload.cause)) }))
    }
    try {
      return handler(payload.value, message)
    } catch (defect) {
      return Effect.die(defect)
    }
  }
}

/** Runs the handler in a span of its own. */
const withSpan =
  <R extends AnyRpc, Env>({ type }: R, handler: Handler<R, Env>): Handler<R, Env> =>
  (request, message) => {
    const { body, dest, src } = message
    return Tracing.withSpan(`handle ${type}`, () => ({
      attributes: { node: dest, from: src, msg_id: body.msg_id },
      kind: "server",
      root: true
    }))(Effect.suspend(() => handler(request, message)))
  }

/** The reply to a request. Undefined if the request has no id: its sender does not expect one. */
const replyTo = (request: Message, type: string, payload: Payload): Message | undefined =>
  request.body.msg_id === undefined
    ? undefined
    : { src: request.dest, dest: request.src, body: { ...payload, type, in_reply_to: request.body.msg_id } }

/** Replies to a request, unless its sender does not expect a reply. */
export const reply = (
  transport: Transport["Service"],
  request: Message,
  type: string,
  payload: Payload
): Effect.Effect<void> => {
  const message = replyTo(request, type, payload)
  return message === undefined ? Effect.void : transport.send(message)
}

/** Replies with an error. Logs the error if the sender does not expect a reply. */
export const refuse = (transport: Transport["Service"], request: Message, error: RpcError): Effect.Effect<void> => {
  const { type, ...payload } = toBody(error)
  return request.body.msg_id === undefined ? logRefusal(request, error.text) : reply(transport, request, type, payload)
}

/** Replies with the error that a handler failed with, or with `Crash` if it died or was interrupted. */
const fail = (transport: Transport["Service"], request: Message, cause: Cause.Cause<RpcError>) =>
  Option.match(Cause.findErrorOption(cause), {
    onSome: (error) => refuse(transport, request, error),
    onNone: () => crash(transport, request, cause)
  })

const crash = (transport: Transport["Service"], request: Message, cause: Cause.Cause<unknown>) =>
  Effect.andThen(
    Cause.hasInterruptsOnly(cause) ? Effect.void : logDefect(request, cause),
    refuse(transport, request, crashOf(cause, stopped))
  )

/** The error that clients receive if a handler or a node died, or `stopped` if it was interrupted. */
export const crashOf = (cause: Cause.Cause<unknown>, stopped: string): Crash =>
  new Crash({ text: Cause.hasInterruptsOnly(cause) ? stopped : Cause.pretty(cause).split("\n")[0]! })

const stopped = "the node stopped while it worked on this"

const logFailure = (message: Message, cause: Cause.Cause<RpcError>) =>
  Option.match(Cause.findErrorOption(cause), {
    onSome: ({ text }) => logRefusal(message, text),
    onNone: () => (Cause.hasInterruptsOnly(cause) ? logRefusal(message, stopped) : logDefect(message, cause))
  })

const logRefusal = (message: Message, reason: string) =>
  Effect.logWarning("Refused a message", reason, message.body).pipe(fromHandlers(message))

const logUnanswered = (message: Message) =>
  Effect.logWarning("No reply to a one-way message", message.body).pipe(fromHandlers(message))

const logDefect = (message: Message, cause: Cause.Cause<unknown>) =>
  Effect.logError("A handler died", cause).pipe(fromHandlers(message))

const fromHandlers = ({ body, dest, src }: Message) =>
  Effect.annotateLogs({ component: "Handlers", node: dest, from: src, type: body.type })
