/** A work queue on JetStream: each item is delivered to one worker, and to another if it is not done in time. */
import type { JsMsg } from "@nats-io/jetstream"
import { Context, Duration, Effect, Schema, Stream } from "effect"
import * as Policy from "../../src/services/Policy.ts"
import { jetStream, Nats } from "./Nats.ts"
import { fromClient, type NatsError, NoAnswer, Refused } from "./NatsError.ts"

/** How long an item stays with a worker that sends no heartbeat. Workers send heartbeats three times as often. */
export const HoldTime = Context.Reference<Duration.Duration>("glomers/nats/WorkQueue/HoldTime", {
  defaultValue: () => Duration.seconds(6)
})

/**
 * Opens a queue, or creates it. Its name consists of letters, digits, `-` and `_`. It has items of one type by name:
 * words of those characters, separated by dots. Items that are not taken are removed after a week.
 */
export const open = Effect.fn("WorkQueue.open")(function* <A>(name: string, schema: Schema.Codec<A, string>) {
  const { request } = yield* Nats
  const holdTime = yield* HoldTime
  const timeout = yield* Policy.RpcTimeout
  const client = yield* jetStream
  const manager = yield* request(() => client.jetstreamManager())
  yield* request(() =>
    manager.streams.add({
      name,
      subjects: [`${name}.>`],
      retention: "workqueue",
      max_age: nanos(maxAge),
      // Rejects an item while the queue has an item of the same name.
      discard: "new",
      discard_new_per_subject: true,
      max_msgs_per_subject: 1
    })
  )
  const decode = Schema.decodeEffect(schema)
  const encode = Schema.encodeSync(schema)

  const read = (message: JsMsg): Effect.Effect<Taken<A>, NatsError> =>
    Effect.mapBoth(decode(message.string()), {
      onSuccess: (value) => taken(message, value, holdTime),
      onFailure: (error) =>
        new Refused({ text: `${message.subject} has an unexpected form: ${error.message}`, code: 0 })
    })

  return {
    /**
     * Adds an item, which stays in the queue until it is done. Does nothing if the queue has an item of this name.
     * Returns the effect that removes the item again.
     */
    put: (item: string, value: A): Effect.Effect<Effect.Effect<void, NatsError>, NatsError> =>
      request(() => client.publish(`${name}.${item}`, encode(value))).pipe(
        // Deletes the message itself: a purge by subject makes consumers miss other items (nats-server 2.9).
        Effect.map(({ seq }) => Effect.asVoid(request(() => manager.streams.deleteMessage(name, seq, false)))),
        Effect.catchIf(exists, () => Effect.succeed(Effect.void))
      ),
    /** Returns the function that takes items whose names start with a word. All takers of a word share its items. */
    taker: Effect.fnUntraced(function* (word: string) {
      yield* request(() =>
        manager.consumers.add(name, {
          durable_name: word,
          filter_subject: `${name}.${word}.>`,
          ack_policy: "explicit",
          ack_wait: nanos(holdTime),
          max_ack_pending: -1,
          inactive_threshold: nanos(maxAge)
        })
      )
      const consumer = yield* request(() => client.consumers.get(name, word))
      /** Takes up to `max` items, and waits for them at most `wait`, which must be a second or more. */
      return (max: number, wait: Duration.Duration): Effect.Effect<ReadonlyArray<Taken<A>>, NatsError> =>
        Effect.acquireUseRelease(
          request(() => consumer.fetch({ max_messages: max, expires: Duration.toMillis(wait), bind: true })),
          (messages) => Stream.fromAsyncIterable(messages, fromClient).pipe(Stream.mapEffect(read), Stream.runCollect),
          (messages) => Effect.promise(() => messages.close())
        ).pipe(
          // The client library waits forever if the server goes away in between.
          Effect.timeoutOrElse({
            duration: Duration.sum(wait, timeout),
            orElse: () => Effect.fail(new NoAnswer({ text: `${name} does not answer` }))
          })
        )
    }),
    /** Declares that no process will take items whose names start with a word again. */
    close: (word: string) => Effect.asVoid(request(() => manager.consumers.delete(name, word)))
  }
})

/** An item that this process has taken. */
export interface Taken<A> extends ReturnType<typeof taken<A>> {}

const taken = <A>(message: JsMsg, value: A, holdTime: Duration.Duration) => {
  const heartbeat = Effect.sync(() => message.working())
  const heartbeats = Effect.forever(Effect.andThen(heartbeat, Effect.sleep(Duration.divideUnsafe(holdTime, 3))))
  return {
    value,
    /** How often the item has been taken: more than once if another worker has not finished it. */
    times: message.info.deliveryCount,
    /** Runs the work on the item, and keeps the item from other workers in the meantime. */
    working: <B, E, R>(work: Effect.Effect<B, E, R>): Effect.Effect<B, E, R> => Effect.raceFirst(work, heartbeats),
    /** Removes the item from the queue. If the acknowledgement is lost, the item is delivered again. */
    done: Effect.promise(() => message.ackAck().catch(() => false)),
    /** Returns the item to the queue at once. */
    giveBack: Effect.sync(() => message.nak())
  }
}

const maxAge = Duration.weeks(1)

const nanos = (duration: Duration.Duration): number => Duration.toMillis(duration) * 1e6

/** Whether an item was rejected because the queue has an item of the same name. */
const exists = (error: NatsError): boolean => error._tag === "Refused" && /per subject/.test(error.text)
