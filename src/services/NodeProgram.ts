/**
 * Runs a node: waits for `init`, builds the node's layer, handles messages until the input ends, and answers every
 * request before it stops.
 */
import { Cause, Deferred, Effect, Exit, Fiber, FiberHandle, Layer, Option, Random, Result, Schema } from "effect"
import { Init, type Message } from "../protocol/Message.ts"
import type { NodeId } from "../protocol/NodeId.ts"
import { explain } from "../protocol/Text.ts"
import type { Request } from "../protocol/Rpc.ts"
import { MalformedRequest, PreconditionFailed, RpcError, TemporarilyUnavailable } from "../protocol/RpcError.ts"
import { RpcServer } from "../protocol/Rpcs.ts"
import * as Handlers from "./Handlers.ts"
import { LinKv, LinTso, LwwKv, SeqKv } from "./Kv.ts"
import * as Node from "./Node.ts"
import * as Policy from "./Policy.ts"
import { Storage, StorageOfNode } from "./Storage.ts"
import type { StorageError } from "./storage/StorageError.ts"
import { Timers } from "./Timers.ts"
import { Transport } from "./Transport.ts"

/** The services that every node has. */
export type Services = RpcServer | Node.Node | Stores | Timers | Storage

/** The services outside a node: three key-value stores and a source of timestamps. */
export type Stores = LinKv | SeqKv | LwwKv | LinTso

/** Maelstrom's services, which the node calls over its transport. */
export const layerMaelstrom: Layer.Layer<Stores, never, Node.Node> = Layer.mergeAll(
  LinKv.layer,
  SeqKv.layer,
  LwwKv.layer,
  LinTso.layer
)

/** The same services in this process's memory, for a single node. */
export const layerMemory: Layer.Layer<Stores> = Layer.mergeAll(
  LinKv.layerMemory,
  SeqKv.layerMemory,
  LwwKv.layerMemory,
  LinTso.layerMemory
)

/** A node: a layer that registers handlers and timers. */
export type NodeLayer<E = RpcError | StorageError> = Layer.Layer<never, E, Services>

/**
 * Runs a node. Its layer is built after `init`, which contains the node's identity, and `init_ok` is sent when it is
 * built. Until then, requests wait. Replies to the node's own calls do not wait, and neither do one-way messages that
 * have a receiver, so nodes that start at the same time can exchange the messages that their layers need.
 *
 * Completes when the transport has no more messages. Fails if the layer or the node's storage cannot be built. Running
 * requests then have `Policy.ShutdownGrace` to finish; the others are interrupted and answered with `Crash`. The same
 * happens when the program is interrupted.
 *
 * Before `init`, requests are refused with `TemporarilyUnavailable`. A second `init` is refused with
 * `PreconditionFailed`. Messages for another node, and replies that no call waits for, are logged and dropped.
 *
 * `stores` are the services outside the node, by default Maelstrom's. A layer may also provide its own:
 * `Layer.provide(behaviour, LinKv.layerMemory)`.
 *
 * Log entries of the layer are annotated with the `node`, and entries about a message with its destination.
 */
export const run = Effect.fnUntraced(function* <E>(
  behaviour: NodeLayer<E>,
  stores: Layer.Layer<Stores, never, Node.Node> = layerMaelstrom
) {
  const transport = yield* Transport
  const grace = yield* Policy.ShutdownGrace
  const storageOf = yield* StorageOfNode
  const handlers = yield* Handlers.make(transport)
  // Random ids: a late reply to a call from before a crash must not match a new call.
  const calls = Node.makePendingCalls(yield* Random.nextIntBetween(1, 2 ** 24))
  const failed = yield* Deferred.make<never, E | StorageError>()
  const scope = yield* Effect.scope
  const starting = yield* FiberHandle.make<void>()

  const refuse = (message: Message, error: RpcError) => Handlers.refuse(transport, message, error)

  /** The name of the node, from `init` on, and the requests that wait until its layer is built. */
  let self: { readonly id: NodeId; readonly waiting?: Array<Message> } | undefined

  const start = (init: Message, identity: Request<typeof Init>) => {
    const waiting: Array<Message> = []
    const node = Node.make(identity, transport, handlers, calls)
    const services = Layer.mergeAll(Timers.layer, stores, storageOf(node.id)).pipe(
      Layer.provideMerge([Layer.succeed(Node.Node, node), Layer.succeed(RpcServer, handlers)])
    )
    const build = Layer.buildWithScope(Layer.provide(behaviour, services), scope).pipe(
      // Handlers and timers inherit this annotation.
      Effect.annotateLogs({ node: node.id })
    )

    self = { id: node.id, waiting }
    return Effect.uninterruptibleMask((restore) =>
      Effect.matchCauseEffect(restore(build), {
        onSuccess: Effect.fnUntraced(function* () {
          yield* Handlers.reply(transport, init, Init.replyType, {})
          // A request that arrives during this loop joins the list, so it cannot overtake an earlier request.
          for (const request of waiting) {
            yield* handlers.dispatch(request)
          }
          self = { id: node.id }
        }),
        onFailure: (cause) => {
          self = undefined
          const error = Option.getOrElse(Option.filter(Cause.findErrorOption(cause), isRpcError), () =>
            Handlers.crashOf(cause, "the node stopped while it started")
          )
          return Effect.andThen(
            Effect.forEach([init, ...waiting], (request) => refuse(request, error), { discard: true }),
            Deferred.failCause(failed, cause)
          )
        }
      })
    )
  }

  const onInit = (message: Message) =>
    self === undefined
      ? Result.match(decodeInit(message.body), {
          onSuccess: (identity) =>
            FiberHandle.run(starting, Effect.asVoid(start(message, identity)), { startImmediately: true }),
          onFailure: (error) => refuse(message, new MalformedRequest({ text: explain(error) }))
        })
      : refuse(message, new PreconditionFailed({ text: `this node is already initialised as ${self.id}` }))

  const onMessage = (message: Message): Effect.Effect<void> => {
    const { body, dest } = message
    if (body.type === Init.type) {
      return onInit(message)
    }
    if (self === undefined) {
      return refuse(message, new TemporarilyUnavailable({ text: "this node is not initialised yet" }))
    }
    if (dest !== self.id) {
      return Effect.logWarning("Dropped a message for another node", message).pipe(
        Effect.annotateLogs({ component: "NodeProgram", node: self.id })
      )
    }
    if (body.in_reply_to !== undefined) {
      return calls.complete(body.in_reply_to, message)
    }
    if (self.waiting !== undefined && !handlers.receives(body.type)) {
      self.waiting.push(message)
      return Effect.void
    }
    return handlers.dispatch(message)
  }

  const settled = Effect.andThen(FiberHandle.awaitEmpty(starting), handlers.awaitIdle).pipe(Effect.timeoutOption(grace))
  const finish = Effect.gen(function* () {
    // In a fiber of its own, since this fiber may be interrupted and would not wait.
    yield* Fiber.await(yield* Effect.forkDetach(settled))
    yield* FiberHandle.clear(starting)
    // The wait is limited: a reply that waits for stdout is already in its queue.
    const interrupted = yield* Effect.forkDetach(handlers.interruptAll)
    yield* Effect.timeoutOption(Fiber.await(interrupted), grace)
  })

  yield* transport.run(onMessage).pipe(Effect.raceFirst(Deferred.await(failed)), Effect.ensuring(finish))
  // The input may have ended before the layer failed.
  const failure = (yield* Deferred.isDone(failed)) ? yield* Effect.exit(Deferred.await(failed)) : Exit.void
  return yield* Exit.isFailure(failure) && !Cause.hasInterruptsOnly(failure.cause) ? failure : Effect.void
}, Effect.scoped)

const isRpcError = Schema.is(RpcError)

const decodeInit = Schema.decodeUnknownResult(Init.request)
