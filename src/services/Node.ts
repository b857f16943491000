/** The service {@link Node}: the identity of the current node, its peers, and messages between them. */
import { Array, Context, Effect, Function, Layer, Order, Result, Schema } from "effect"
import type { Body, Init, MessageId } from "../protocol/Message.ts"
import type { NodeId } from "../protocol/NodeId.ts"
import type { AnyOneWay, Payload, Receiver } from "../protocol/OneWay.ts"
import { encoder, toJson } from "../protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../protocol/Rpc.ts"
import { Crash, type RpcError } from "../protocol/RpcError.ts"
import { type Handler, RpcServer } from "../protocol/Rpcs.ts"
import { explain } from "../protocol/Text.ts"
import type { Handlers } from "./node/Handlers.ts"
import { type CallOptions, errorOf, type PendingCalls } from "./node/PendingCalls.ts"
import * as Tracing from "./Tracing.ts"
import type { Connection } from "./transport/Connection.ts"

export type { CallOptions } from "./node/PendingCalls.ts"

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

/** The parts of a node that exist before it knows its name. */
export interface Parts {
  readonly transport: Connection
  readonly handlers: Handlers
  readonly calls: PendingCalls
}

/** The node that `init` describes, and the server for its clients' requests. */
export const layer = (identity: Request<typeof Init>, parts: Parts): Layer.Layer<Node | RpcServer> =>
  Layer.merge(
    Layer.sync(Node, () => make(identity, parts)),
    Layer.succeed(RpcServer, parts.handlers)
  )

/** Makes the node that `init` describes. */
export const make = (
  { node_id, node_ids }: Request<typeof Init>,
  { calls, handlers, transport }: Parts
): Node["Service"] => {
  const isSorted = node_ids.every((id, index) => index === 0 || byLength(node_ids[index - 1]!, id) < 0)
  const nodeIds = isSorted ? node_ids : Array.sort(node_ids, byLength)
  // Made on first use: in a large cluster the lists of names take most of a node's memory.
  const peersIn = Function.memoize((ids: ReadonlyArray<NodeId>) => ids.filter((id) => id !== node_id))
  return Node.of({
    id: node_id,
    nodeIds,
    get peers() {
      return peersIn(nodeIds)
    },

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
const byLength = Order.make<NodeId>((a, b) => (a.length < b.length || (a.length === b.length && a < b) ? -1 : 1))

const spanOfCall =
  (node: NodeId) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>, { type }: AnyRpc, to: NodeId): Effect.Effect<A, E, R> =>
    Tracing.withSpan(`call ${type}`, () => ({ attributes: { node, to }, kind: "client" }))(effect)
