/**
 * Carries messages over NATS with the guarantees of Maelstrom's network: at most once, and in the order of each sender.
 */
import { Cause, Effect, Exit, Queue, Result } from "effect"
import * as Line from "../../src/protocol/Line.ts"
import type { Message } from "../../src/protocol/Message.ts"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { excerpt, explain } from "../../src/protocol/Text.ts"
import { Transport } from "../../src/services/transport/Transport.ts"
import { type ClusterName, subject } from "./NatsCluster.ts"
import { Nats } from "./Nats.ts"
import * as Parts from "./Parts.ts"

/**
 * Receives the messages to `address`, a node or a service, until the scope closes, and sends messages to any address.
 * Messages sent while there is no connection are lost. If several processes serve the address as one `group`, each
 * message is delivered to one of them.
 */
export const make = Effect.fnUntraced(function* (cluster: ClusterName, address: NodeId, group?: string) {
  const { connection, subscribe } = yield* Nats
  const shared = group === undefined ? undefined : { name: group, isForAll: Parts.isLaterPart }
  const incoming = yield* subscribe(subject(cluster, "to", address), shared)

  /** Fails if the message or its address is too long. */
  const publish = (message: Message): Result.Result<void, unknown> => {
    const isRequest = message.body.msg_id !== undefined && message.body.in_reply_to === undefined
    return Result.flatMap(Line.encodeMessage(message), (text) =>
      Result.try(() => Parts.publish(connection, subject(cluster, "to", message.dest), text, isRequest))
    )
  }

  const send = (message: Message): Effect.Effect<void> =>
    Result.match(publish(message), {
      onSuccess: () => Effect.void,
      onFailure: (error) => {
        if (message.body.in_reply_to !== undefined) {
          publish(Line.asUnwritable(message, error))
        }
        return Effect.logError("A message cannot be sent", String(error)).pipe(
          Effect.annotateLogs({ type: message.body.type, to: excerpt(message.dest) }),
          ofTransport
        )
      }
    })

  return Transport.of({
    run: Effect.fnUntraced(function* (onMessage) {
      const textOf = Parts.joiner()
      for (;;) {
        for (const received of yield* Queue.takeAll(incoming)) {
          const text = textOf(received)
          if (text === undefined) {
            continue
          }
          const message = Line.decode(text)
          if (Exit.isSuccess(message)) {
            const rest = onMessage(message.value)
            if (rest !== Effect.void) {
              yield* rest
            }
          } else {
            yield* Effect.logWarning("Dropped what is not a message", {
              reason: explain(Cause.squash(message.cause)),
              text: excerpt(text)
            }).pipe(ofTransport)
          }
        }
      }
    }),
    send: (message) => Effect.suspend(() => send(message)),
    sendUnsafe: (message) => Result.isSuccess(publish(message))
  })
})

const ofTransport = Effect.annotateLogs({ component: "NatsTransport" })
