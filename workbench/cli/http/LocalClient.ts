/** A client in the same process as a node: its requests reach the node like those of any other client. */
import { Deferred, Duration, Effect, Exit, type Schema, type Scope } from "effect"
import { Init, type Message, type MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable, Timeout } from "../../../src/protocol/RpcError.ts"
import { errorOf } from "../../../src/services/node/PendingCalls.ts"
import * as Deadlines from "../../../src/services/Deadlines.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import { payloadOf } from "../../data/Bodies.ts"
import { clientTimeout } from "../../nats/NatsNode.ts"

export interface LocalClient {
  /** Calls the node, and returns the JSON text of the reply's fields. It waits as long as Maelstrom's clients. */
  call(type: string, payload: { readonly [key: string]: Schema.Json }): Effect.Effect<string, RpcError>
  /** Whether the node has answered its `init`. */
  isUp(): boolean
}

/** Creates a client of `node`, and the transport for the node, which adds the client's requests to the given one. */
export const make = Effect.fnUntraced(function* (
  node: NodeId,
  transport: Transport["Service"]
): Effect.fn.Return<{ readonly client: LocalClient; readonly transport: Transport["Service"] }, never, Scope.Scope> {
  const deadlines = yield* Deadlines.make
  // A request is never sent again, so a plain map does the job of `PendingCalls`, at half of its cost.
  const waiting = new Map<MessageId, Deferred.Deferred<string, RpcError>>()
  let lastId = 0
  let isUp = false
  let deliver: ((request: Message) => Effect.Effect<void>) | undefined

  const call: LocalClient["call"] = Effect.fnUntraced(function* (type, payload) {
    const send = deliver ?? (yield* new TemporarilyUnavailable({ text: `${node} is not up yet` }))
    const [msg_id, reply] = [++lastId as MessageId, Deferred.makeUnsafe<string, RpcError>()]
    waiting.set(msg_id, reply)
    const tooLate = () => new Timeout({ text: `no reply to ${type} from ${node} within ${timeoutText}` })
    const rest = send({ src: self, dest: node, body: { ...payload, type, msg_id } })
    // A node usually takes a request at once. Otherwise the deadline must also end the wait for the node's input.
    const answer =
      rest === Effect.void
        ? deadlines.await(reply, clientTimeout, () => Deferred.fail(reply, tooLate()))
        : deadlines.timeoutOrElse(Effect.andThen(rest, Deferred.await(reply)), clientTimeout, () =>
            Effect.fail(tooLate())
          )
    return yield* Effect.ensuring(
      answer,
      Effect.sync(() => waiting.delete(msg_id))
    )
  })

  /** Drops a message for which no call waits. A reply is written at once, as the node may still append to its lists. */
  const complete = ({ body }: Message): Effect.Effect<void> => {
    const reply = body.in_reply_to === undefined ? undefined : waiting.get(body.in_reply_to)
    if (reply === undefined) {
      return Effect.void
    }
    const exit = body.type === "error" ? Exit.fail(errorOf(body)) : Exit.succeed(JSON.stringify(payloadOf(body)))
    return Effect.asVoid(Deferred.done(reply, exit))
  }

  /** Whether a message of the node goes to the network. */
  const isForNetwork = ({ body, dest }: Message): boolean => {
    isUp ||= body.type === Init.replyType
    return dest !== self
  }

  return {
    client: { call, isUp: () => isUp },
    transport: {
      run: Effect.fnUntraced(function* <R>(onMessage: (message: Message) => Effect.Effect<void, never, R>) {
        const context = yield* Effect.context<R>()
        deliver = (request) => {
          const rest = onMessage(request)
          return rest === Effect.void ? Effect.void : Effect.setContext(rest, context)
        }
        return yield* transport.run(onMessage)
      }),
      send: (message) => (isForNetwork(message) ? transport.send(message) : Effect.suspend(() => complete(message))),
      sendUnsafe: (message) => isForNetwork(message) && transport.sendUnsafe(message)
    }
  }
})

const timeoutText = Duration.format(clientTimeout)

/** Cannot clash with a real address: it starts like a client's id but contains a space. */
const self = NodeId.make("c local")
