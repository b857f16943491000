/** A client in the same process as a node: its requests reach the node like those of any other client. */
import { Effect, type Schema } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { Body, Message } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { makePendingCalls } from "../../../src/services/node/PendingCalls.ts"
import * as Policy from "../../../src/services/Policy.ts"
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
  const calls = makePendingCalls()
  let deliver: ((request: Message) => Effect.Effect<void>) | undefined

  return {
    client: {
      call: Effect.fnUntraced(
        function* (type, payload) {
          const send = deliver ?? (yield* new TemporarilyUnavailable({ text: `${node} is not up yet` }))
          return yield* calls.call(type, node, (msg_id) =>
            send({ src: self, dest: node, body: { ...payload, type, msg_id } })
          )
        },
        Effect.provideService(Policy.RpcTimeout, clientTimeout)
      )
    },
    transport: {
      run: Effect.fnUntraced(function* <R>(onMessage: (message: Message) => Effect.Effect<void, never, R>) {
        const context = yield* Effect.context<R>()
        deliver = (request) => Effect.provideContext(onMessage(request), context)
        return yield* transport.run(onMessage)
      }),
      send: (message) =>
        message.dest !== self
          ? transport.send(message)
          : message.body.in_reply_to === undefined
            ? Effect.void
            : Effect.suspend(() => calls.completeUnsafe(message.body.in_reply_to!, copy(message))),
      sendUnsafe: (message) => message.dest !== self && transport.sendUnsafe(message)
    }
  }
}

/** Copies a message, as sending it would. It may contain a list to which the node still appends. */
const copy = (message: Message): Message => parseJson(JSON.stringify(message)) as Message

/** Cannot clash with a real address: it starts like a client's id but contains a space. */
const self = NodeId.make("c local")
