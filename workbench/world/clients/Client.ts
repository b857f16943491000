/**
 * Clients on the simulated network: they call nodes and wait for the replies.
 *
 * After `maelstrom.client`.
 */
import { Duration, Effect, Result, Schema } from "effect"
import { bodyOf, type Body, MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { encoder } from "../../../src/protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../../../src/protocol/Rpc.ts"
import { Crash, type ErrorBody, fromBody, type RpcError, Timeout } from "../../../src/protocol/RpcError.ts"
import * as Bodies from "../../data/Bodies.ts"
import { append } from "../../data/MultiMap.ts"
import type { Network } from "../network/Network.ts"
import { type Timeline, toNanos } from "../time/Timeline.ts"
import { decode } from "./Replies.ts"

/** A client on the network, tied to one node. A workload sends its requests through it. */
export interface Connection {
  /** The client's name on the network: `c1`, `c2`, … */
  readonly id: NodeId

  readonly node: NodeId

  /**
   * Calls the client's node and waits for the reply. Without a reply it fails with `Timeout`, after 5 s by default.
   * Replies must have the RPC's keys and no others, as Maelstrom demands; see `Replies.ts`.
   */
  call<R extends AnyRpc>(rpc: R, request: Request<R>): Effect.Effect<Reply<R>, CallError>
}

/** The errors with which the call of a client can fail. */
export type CallError = RpcError | MalformedReply

/**
 * A reply that does not fit the RPC's schema; `text` names the wrong fields. Maelstrom's clients throw an exception in
 * this case, so the outcome of the operation is unknown.
 */
export class MalformedReply extends Schema.TaggedError<MalformedReply>()("MalformedReply", { text: Schema.String }) {
  override readonly message = this.text
}

/** A key in a `Timeout`'s details: the node sent an error with code 0. Otherwise the client itself timed out. */
export const answered = "answered"

export type Connect = ReturnType<typeof make>

/**
 * Opens connections, each under a new name: `c0`, `c1`, …
 *
 * A call is an entry in a map and needs no fiber, since tests spend most of their time here.
 */
export const make = (network: Network, timeline: Timeline) => {
  let opened = 0
  const waiting = new Set<PendingCall>()
  const disconnects = new Map<NodeId, Array<() => void>>()
  /** Opens a connection to a node. Its calls wait this long for a reply: 5 s by default, as in Maelstrom. */
  const connect = (node: NodeId, wait: Duration.Duration = Duration.seconds(5)): Connection => {
    const id = NodeId.make(`c${opened++}`)
    const waitNanos = toNanos(wait)
    const pending = new Map<MessageId, PendingCall>()
    let lastId = 0
    let isWatched = false

    const end = (msgId: MessageId, resultOf: (rpc: AnyRpc) => Effect.Effect<any, CallError>) => {
      const call = pending.get(msgId)
      if (call !== undefined) {
        pending.delete(msgId)
        waiting.delete(call)
        call.resume(resultOf(call.rpc))
      }
    }
    const timedOut = ({ type }: AnyRpc) =>
      Effect.fail(new Timeout({ text: `no reply to ${type} from ${node} within ${Duration.format(wait)}` }))

    // One timer serves all calls. It is set for the oldest call, which is due first; nearly all calls end long before.
    const watch = () => {
      const [oldest] = pending.values()
      isWatched = oldest !== undefined
      if (oldest !== undefined) {
        timeline.after(oldest.beganNanos + waitNanos - timeline.nowNanos(), expire)
      }
    }
    const expire = () => {
      const nowNanos = timeline.nowNanos()
      for (const [msgId, { beganNanos }] of pending) {
        if (beganNanos + waitNanos > nowNanos) {
          break
        }
        end(msgId, timedOut)
      }
      watch()
    }

    append(disconnects, node, () => {
      // A copy, because clients may begin another call at once.
      const unanswered = [...pending.keys()]
      for (const msgId of unanswered) {
        end(msgId, ({ type }) => Effect.fail(new Crash({ text: `${node} crashed before it replied to ${type}` })))
      }
    })
    network.attach(id, ({ body }) => {
      if (body.in_reply_to !== undefined) {
        end(body.in_reply_to, (rpc) => resultOf(rpc, node, body))
      }
    })
    return {
      id,
      node,
      call: <R extends AnyRpc>(rpc: R, request: R["request"]["Type"]) =>
        Effect.callback<Reply<R>, CallError>((resume) => {
          const msg_id = MessageId.make(++lastId)
          const body = bodyOf(rpc.request, encoder(rpc.request)(request), {
            type: rpc.type,
            msg_id,
            in_reply_to: undefined
          })
          const pendingCall = { rpc, resume, beganNanos: timeline.nowNanos() }
          pending.set(msg_id, pendingCall)
          waiting.add(pendingCall)
          const invalid = network.send({ src: id, dest: node, body })
          if (invalid !== undefined) {
            return end(msg_id, () => Effect.die(invalid))
          }
          if (!isWatched) {
            watch()
          }
        })
    }
  }
  return Object.assign(connect, {
    /**
     * Ends all calls of a node with an unknown outcome, as when its process ends and its pipes close. Maelstrom's
     * clients wait until the timeout instead, and so miss a node's behaviour soon after its restart.
     */
    disconnect: (node: NodeId): void => disconnects.get(node)?.forEach((disconnect) => disconnect()),
    /** The calls that are waiting for a reply, oldest first. */
    waiting: waiting as ReadonlySet<Pick<PendingCall, "beganNanos">>
  })
}

/**
 * A call without a reply so far.
 *
 * The clients of a test do not use the `PendingCalls` of nodes. They never repeat a request, accept malformed errors as
 * Maelstrom does, and need one timer for all calls instead of one timer for each call.
 */
interface PendingCall {
  readonly rpc: AnyRpc
  readonly resume: (result: Effect.Effect<any, CallError>) => void
  readonly beganNanos: number
}

const resultOf = <R extends AnyRpc>(rpc: R, node: NodeId, body: Body): Effect.Effect<Reply<R>, CallError> => {
  const { error } = Bodies.decode(body)
  if (error !== undefined) {
    return Effect.fail(fromBody(errorBodyOf(body, error)))
  }
  const reply = decode(rpc, node, body)
  return Result.isSuccess(reply)
    ? Effect.succeed(reply.success)
    : Effect.fail(new MalformedReply({ text: reply.failure }))
}

/** Maelstrom does not check the form of an error: an invalid code is an unknown error, and the text may be any JSON. */
const errorBodyOf = (body: Body, { code, problem, text }: Bodies.ReportedError): ErrorBody =>
  code === undefined
    ? { ...body, type: "error", code: unknownCode, text: `${problem}: ${text}` }
    : { ...body, type: "error", code, text, ...(code === 0 && { [answered]: true }) }

/** A code that no error has. */
const unknownCode = -1
