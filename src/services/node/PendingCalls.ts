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
   */
  call(name: string, send: (id: MessageId) => Effect.Effect<void>, options?: CallOptions): Effect.Effect<Body, RpcError>

  /** Completes the call with this id. A reply is dropped if no call waits for it: it is late, or a duplicate. */
  complete(inReplyTo: MessageId, reply: Message): Effect.Effect<void>
}

/** Makes an empty set of calls. Requests are numbered from `firstId`. */
export const makePendingCalls = (firstId = 1): PendingCalls => {
  // Mutable, like a `FiberMap`: it holds no data, only the fibers that wait, and changes twice for every call.
  const waiting = new Map<MessageId, Deferred.Deferred<Body, RpcError>>()
  const nextId = MutableRef.make(firstId)

  return {
    call: Effect.fnUntraced(function* (name, send, options) {
      const id = MessageId.make(MutableRef.getAndIncrement(nextId))
      const schedule = options?.schedule ?? (yield* Policy.callSchedule)
      const reply = yield* Deferred.make<Body, RpcError>()
      waiting.set(id, reply)
      return yield* Effect.ensuring(
        untilAnswered(name, Effect.andThen(send(id), Deferred.await(reply)), schedule),
        Effect.sync(() => waiting.delete(id))
      )
    }),

    complete: (inReplyTo, { body, dest, src }) =>
      Effect.suspend(() => {
        const reply = waiting.get(inReplyTo)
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
