/** Client side of a node: matches replies to the calls that wait for them, and repeats requests on a schedule. */
import { Clock, Deferred, Duration, Effect, MutableRef, Option, Schedule, Schema } from "effect"
import { type Body, type Message, MessageId } from "../../protocol/Message.ts"
import { Crash, ErrorBody, fromBody, type RpcError, Timeout } from "../../protocol/RpcError.ts"
import type { CallOptions } from "../Node.ts"
import * as Policy from "../Policy.ts"

/** The calls of a node that wait for a reply. */
export interface PendingCalls {
  /**
   * Sends a request with a new id by `send`, as the schedule decides, and waits for the body of its reply. Fails with
   * the error in the reply, or with `Timeout`. All copies of a request have the same id, as if the network had
   * duplicated the message, so a late reply to an earlier copy completes the call too.
   *
   * Under the default schedule, a request that still waits behind earlier ones is not repeated, see {@link Receiver}.
   */
  call(
    type: string,
    dest: string,
    send: (id: MessageId) => Effect.Effect<void>,
    options?: CallOptions
  ): Effect.Effect<Body, RpcError>

  /** Completes the call with this id. A reply is dropped if no call waits for it: it is late, or a duplicate. */
  complete(inReplyTo: MessageId, reply: Message): Effect.Effect<void>
}

/** Makes an empty set of calls. Requests are numbered from `firstId`. */
export const makePendingCalls = (firstId = 1): PendingCalls => {
  // Mutable, like a `FiberMap`: it holds no data, only the fibers that wait, and changes twice for every call.
  const waiting = new Map<MessageId, Deferred.Deferred<Body, RpcError>>()
  const receivers = new Map<string, Receiver>()
  const nextId = MutableRef.make(firstId)

  const receiverOf = (dest: string): Receiver =>
    receivers.get(dest) ?? receivers.set(dest, { replies: 0, newestAnswered: 0 }).get(dest)!

  return {
    call: Effect.fnUntraced(function* (type, dest, send, options) {
      const id = MessageId.make(MutableRef.getAndIncrement(nextId))
      const schedule = options?.schedule ?? (yield* Policy.callSchedule)
      const reply = yield* Deferred.make<Body, RpcError>()
      waiting.set(id, reply)
      const sendCopy = options?.schedule === undefined ? unlessQueued(receiverOf(dest), id, send(id)) : send(id)
      return yield* Effect.ensuring(
        untilAnswered(`${type} from ${dest}`, Effect.andThen(sendCopy, Deferred.await(reply)), schedule),
        Effect.sync(() => waiting.delete(id))
      )
    }),

    complete: (inReplyTo, { body, dest, src }) =>
      Effect.suspend(() => {
        const reply = waiting.get(inReplyTo)
        const receiver = receivers.get(src)
        // Any other id answers a call of an earlier incarnation.
        if (receiver !== undefined && firstId <= inReplyTo && inReplyTo < nextId.current) {
          receiver.replies += 1
          receiver.newestAnswered = Math.max(receiver.newestAnswered, inReplyTo)
        }
        if (reply === undefined) {
          return Effect.logDebug("Dropped a reply that no call waits for", body).pipe(
            Effect.annotateLogs({ component: "PendingCalls", node: dest, from: src })
          )
        }
        waiting.delete(inReplyTo)
        return Effect.asVoid(
          body.type === "error" ? Deferred.fail(reply, errorOf(body)) : Deferred.succeed(reply, body)
        )
      })
  }
}

/**
 * The replies that have come from a node or a store. While replies to earlier requests keep coming, and none to a later
 * one, a request is probably not lost but queued, on a slow link or at a busy receiver. Its copies would lengthen that
 * queue, so that further requests were repeated too, and the queue might never drain.
 */
interface Receiver {
  replies: number
  /** The id of the newest request that it has answered. */
  newestAnswered: number
}

/** Sends the first copy of a request, and a further one unless the replies since the last step show it to be queued. */
const unlessQueued = (receiver: Receiver, id: MessageId, send: Effect.Effect<void>): Effect.Effect<void> => {
  let repliesAtLastStep = Number.POSITIVE_INFINITY
  return Effect.suspend(() => {
    const isQueued = receiver.replies > repliesAtLastStep && receiver.newestAnswered < id
    repliesAtLastStep = receiver.replies
    return isQueued ? Effect.void : send
  })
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
