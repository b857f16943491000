/** The service {@link Node}: the identity of the current node, its peers, and messages between them. */
import {
  Array,
  Clock,
  Context,
  Deferred,
  Duration,
  Effect,
  Layer,
  Option,
  Order,
  Result,
  Schedule,
  Schema
} from "effect"
import { MessageId, type Body, type Init, type Message } from "../protocol/Message.ts"
import type { NodeId } from "../protocol/NodeId.ts"
import type { AnyOneWay, Payload, Receiver } from "../protocol/OneWay.ts"
import { encoder, toJson } from "../protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../protocol/Rpc.ts"
import { Crash, ErrorBody, Timeout, fromBody, type RpcError } from "../protocol/RpcError.ts"
import type { Handler } from "../protocol/Rpcs.ts"
import { explain } from "../protocol/Text.ts"
import type { Handlers } from "./Handlers.ts"
import * as Policy from "./Policy.ts"
import * as Tracing from "./Tracing.ts"
import type { Transport } from "./Transport.ts"

/**
 * The current node. Requests of clients are handled by the `toLayer` of a group of RPCs. For calls between nodes, use
 * `handle` and `call`.
 *
 * ```ts
 * const Total = Rpc.make("total", { reply: { total: Schema.Int } })
 *
 * const node = yield* Node
 * yield* node.handle(Total, () => Effect.sync(() => ({ total: own })))
 * const totals = yield* Effect.forEach(node.peers, (peer) => node.call(Total, peer, {}))
 * ```
 */
export class Node extends Context.Service<
  Node,
  {
    /** The name of this node. */
    readonly id: NodeId

    /**
     * All nodes of the cluster, including this one. Sorted, so the list is the same on every node: `n10` follows `n9`.
     */
    readonly nodeIds: Array.NonEmptyReadonlyArray<NodeId>

    /** All other nodes of the cluster. */
    readonly peers: ReadonlyArray<NodeId>

    /** Sends a one-way message. It may be lost, and there is no reply. */
    send<M extends AnyOneWay>(oneWay: M, dest: NodeId, payload: Payload<M>): Effect.Effect<void>

    /**
     * Runs `receiver` for each one-way message of a type, in a fiber of its own. Messages that do not fit the schema,
     * and defects of the receiver, are logged. Dies if the type already has a handler.
     */
    receive<M extends AnyOneWay, Env = never>(oneWay: M, receiver: Receiver<M, Env>): Effect.Effect<void, never, Env>

    /**
     * Sends a request to a node or a service and waits for the reply. Fails with the error in the reply, with `Timeout`
     * when the call's schedule ends, and with `Crash` if the reply does not fit the RPC.
     */
    call<R extends AnyRpc>(
      rpc: R,
      dest: NodeId,
      request: Request<R>,
      options?: CallOptions
    ): Effect.Effect<Reply<R>, RpcError>

    /**
     * Registers the handler of an RPC between nodes. For the requests of clients, use the `toLayer` of their group.
     * Dies if the RPC already has a handler.
     */
    handle<R extends AnyRpc, Env = never>(rpc: R, handler: Handler<R, Env>): Effect.Effect<void, never, Env>
  }
>()("glomers/services/Node") {
  /**
   * A layer that handles one RPC, for calls that belong to no group. The handler receives the decoded request. If it
   * fails, the reply is that error; if it dies, the reply is an error with code 13. Each request has a fiber of its
   * own.
   *
   * ```ts
   * const layer = Node.serve(Ping, () => Effect.succeed({}))
   * ```
   */
  static serve<R extends AnyRpc, Env = never>(rpc: R, handler: Handler<R, Env>): Layer.Layer<never, never, Node | Env> {
    return Layer.effectDiscard(Node.use((node) => node.handle(rpc, handler)))
  }
}

/** Options of a single call. */
export interface CallOptions {
  /**
   * Retries and timeout in one. Each step sends the request, and waits for the reply as long as the step's delay. When
   * the schedule ends, the call fails with `Timeout`. The default is `Policy.callSchedule`: one attempt of 4 s.
   *
   * - `Schedule.duration("1 second")` sends once, and times out after a second.
   * - `Schedule.spaced("500 millis")` sends every 500 ms until there is a reply.
   * - `Schedule.exponential("100 millis").pipe(Schedule.upTo({ times: 3 }))` sends at 0, 100 and 300 ms, and times out
   *   at 700 ms.
   *
   * The receiver may execute every copy of the request, so resend only idempotent requests.
   */
  readonly schedule?: Schedule.Schedule<unknown>
}

/** Makes the node that `init` describes. */
export const make = (
  { node_id, node_ids }: Request<typeof Init>,
  transport: Transport["Service"],
  handlers: Handlers,
  calls: PendingCalls
): Node["Service"] => {
  const nodeIds = sorted(node_ids)
  return Node.of({
    id: node_id,
    nodeIds,
    peers: nodeIds.filter((id) => id !== node_id),

    send: (oneWay, dest, payload) =>
      Effect.suspend(() =>
        transport.send({ src: node_id, dest, body: { ...encoder(oneWay.payload)(payload), type: oneWay.type } })
      ),

    receive: handlers.receive,

    call: Effect.fnUntraced(function* <R extends AnyRpc>(
      rpc: R,
      dest: NodeId,
      request: Request<R>,
      options?: CallOptions
    ) {
      const payload = encoder(rpc.request)(request)
      const send = (msg_id: MessageId) =>
        transport.send({ src: node_id, dest, body: { ...payload, type: rpc.type, msg_id } })
      const body = yield* calls.call(`${rpc.type} from ${dest}`, send, options)
      return yield* replyOf(rpc, dest, body)
    }, spanOfCall(node_id)),

    handle: handlers.handle
  })
}

/** Decodes the reply or the error in a body that `src` has sent. */
export const replyOf = <R extends AnyRpc>(rpc: R, src: string, body: Body): Effect.Effect<Reply<R>, RpcError> => {
  if (body.type === "error") {
    return Effect.fail(errorOf(body))
  }
  if (body.type !== rpc.replyType) {
    return Effect.fail(new Crash({ text: `expected ${rpc.replyType} from ${src}, got ${body.type}` }))
  }
  const reply = Schema.decodeUnknownResult(toJson<R["reply"]>(rpc.reply))(body)
  return Result.isSuccess(reply)
    ? Effect.succeed(reply.success)
    : Effect.fail(new Crash({ text: `malformed ${body.type} from ${src}: ${explain(reply.failure)}` }))
}

/** Sorts shorter names first, so `n10` follows `n9`. */
const sorted = (ids: Array.NonEmptyReadonlyArray<NodeId>): Array.NonEmptyReadonlyArray<NodeId> => {
  const isCached = ids.length === cached?.length && ids.every((id, index) => id === cached?.[index])
  cached = isCached && cached !== undefined ? cached : Array.sort(ids, byLength)
  return cached
}

const byLength = Order.make<NodeId>((a, b) => (a.length < b.length || (a.length === b.length && a < b) ? -1 : 1))

/** The latest sorted list, shared by the nodes of a simulation: copies for each of 5,000 nodes would take 200 MB. */
let cached: Array.NonEmptyReadonlyArray<NodeId> | undefined

const spanOfCall =
  (node: NodeId) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>, { type }: AnyRpc, to: NodeId): Effect.Effect<A, E, R> =>
    Tracing.withSpan(`call ${type}`, () => ({ attributes: { node, to }, kind: "client" }))(effect)

/** The calls of a node that wait for a reply. */
export interface PendingCalls extends ReturnType<typeof makePendingCalls> {}

/** Makes an empty set of calls. Requests are numbered from `firstId`. */
export const makePendingCalls = (firstId = 1) => {
  const waiting = new Map<MessageId, Deferred.Deferred<Body, RpcError>>()
  let nextId = firstId

  return {
    /**
     * Sends a request with a new id by `send`, as the schedule decides, and waits for the body of its reply. Fails with
     * the error in the reply, or with `Timeout`. All copies of a request have the same id, as if the network had
     * duplicated the message, so a late reply to an earlier copy completes the call too.
     */
    call: Effect.fnUntraced(function* (
      name: string,
      send: (id: MessageId) => Effect.Effect<void>,
      options?: CallOptions
    ) {
      const id = MessageId.make(nextId++)
      const schedule = options?.schedule ?? (yield* Policy.callSchedule)
      const reply = yield* Deferred.make<Body, RpcError>()
      waiting.set(id, reply)
      return yield* Effect.ensuring(
        untilAnswered(name, Effect.andThen(send(id), Deferred.await(reply)), schedule),
        Effect.sync(() => waiting.delete(id))
      )
    }),

    /** Completes the call with this id. A reply is dropped if no call waits for it: it is late, or a duplicate. */
    complete: (inReplyTo: MessageId, { body, dest, src }: Message): Effect.Effect<void> => {
      const reply = waiting.get(inReplyTo)
      if (reply === undefined) {
        return Effect.logDebug("Dropped a reply that no call waits for", body).pipe(
          Effect.annotateLogs({ component: "PendingCalls", node: dest, from: src })
        )
      }
      waiting.delete(inReplyTo)
      return Effect.asVoid(body.type === "error" ? Deferred.fail(reply, errorOf(body)) : Deferred.succeed(reply, body))
    }
  }
}

/** Runs one attempt for each step of the schedule. The schedule follows the monotonic clock, which is never set. */
const untilAnswered = Effect.fnUntraced(function* (
  name: string,
  attempt: Effect.Effect<Body, RpcError>,
  schedule: Schedule.Schedule<unknown>
): Effect.fn.Return<Body, RpcError> {
  const step = yield* Schedule.toStep(schedule)
  let waitedMillis = 0
  while (true) {
    const next = yield* Effect.option(step(Number(yield* Clock.monotonicTimeNanos) / 1e6, undefined))
    if (Option.isNone(next)) {
      const waited = Duration.format(Duration.millis(Math.round(waitedMillis)))
      return yield* new Timeout({ text: `no reply to ${name} within ${waited}` })
    }
    const [, delay] = next.value
    const reply = yield* Effect.timeoutOption(attempt, delay)
    if (Option.isSome(reply)) {
      return reply.value
    }
    waitedMillis += Duration.toMillis(delay)
  }
})

/**
 * The error of an error reply. A malformed reply is not quoted, since it may contain a value that is not JSON, such as
 * the infinity parsed from `1e999`.
 */
export const errorOf = (body: Body): RpcError =>
  isErrorBody(body) ? fromBody(body) : new Crash({ text: "malformed error" })

const isErrorBody = Schema.is(ErrorBody)
