/** A client in the same process as a node: its requests reach the node like those of any other client. */
import { Deferred, Duration, Effect, type Schema } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { Body, Message, MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { errorOf } from "../../../src/services/node/PendingCalls.ts"
import { within } from "../../../src/services/Time.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import { clientTimeout } from "../../nats/NatsNode.ts"

export interface LocalClient {
  /** Sends a request to the node and waits for the body of its reply, for as long as Maelstrom's clients do. */
  call(type: string, payload: { readonly [key: string]: Schema.Json }): Effect.Effect<Body, RpcError>
}

/** Creates a client of `node`, and the transport for the node, which adds the client's requests to the given one. */
export const make = (
  node: NodeId,
  transport: Transport["Service"]
): { readonly client: LocalClient; readonly transport: Transport["Service"] } => {
  // A request is never sent again, so a plain map does the job of `PendingCalls`, at half of its cost.
  const waiting = new Map<MessageId, Deferred.Deferred<Body>>()
  let lastId = 0
  let deliver: ((request: Message) => Effect.Effect<void>) | undefined

  const call: LocalClient["call"] = Effect.fnUntraced(function* (type, payload) {
    const send = deliver ?? (yield* new TemporarilyUnavailable({ text: `${node} is not up yet` }))
    const [msg_id, reply] = [++lastId as MessageId, Deferred.makeUnsafe<Body>()]
    waiting.set(msg_id, reply)
    const body = yield* send({ src: self, dest: node, body: { ...payload, type, msg_id } }).pipe(
      Effect.andThen(Deferred.await(reply)),
      within(clientTimeout, `no reply to ${type} from ${node} within ${timeoutText}`),
      Effect.ensuring(Effect.sync(() => waiting.delete(msg_id)))
    )
    return body.type === "error" ? yield* errorOf(body) : body
  })

  /** Drops a message for which no call waits. */
  const complete = ({ body }: Message): Effect.Effect<void> => {
    const reply = body.in_reply_to === undefined ? undefined : waiting.get(body.in_reply_to)
    return reply === undefined ? Effect.void : Effect.asVoid(Deferred.succeed(reply, copy(body)))
  }

  return {
    client: { call },
    transport: {
      run: Effect.fnUntraced(function* <R>(onMessage: (message: Message) => Effect.Effect<void, never, R>) {
        const context = yield* Effect.context<R>()
        deliver = (request) =>
          Effect.setContext(
            Effect.suspend(() => onMessage(request)),
            context
          )
        return yield* transport.run(onMessage)
      }),
      send: (message) => (message.dest === self ? Effect.suspend(() => complete(message)) : transport.send(message)),
      sendUnsafe: (message) => message.dest !== self && transport.sendUnsafe(message)
    }
  }
}

const timeoutText = Duration.format(clientTimeout)

/** Copies a reply, as sending it would. It may contain a list to which the node still appends. */
const copy = (body: Body): Body => parseJson(JSON.stringify(body)) as Body

/** Cannot clash with a real address: it starts like a client's id but contains a space. */
const self = NodeId.make("c local")
