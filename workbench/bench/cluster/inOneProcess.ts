/** Three nodes of 5b in this process, which pass messages without encoding them, and have stores in memory. */
import { Effect, Layer, Queue } from "effect"
import { defaultStrategy, findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import type { Message } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as LocalClient from "../../cli/http/LocalClient.ts"
import * as NodeProgram from "../../../src/services/node/NodeProgram.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import type { Target } from "./sends.ts"

/** Starts the nodes until the scope ends. */
export const inOneProcess = Effect.gen(function* () {
  const challenge = find("5b")!
  const { layer } = findStrategy(challenge, defaultStrategy(challenge))!
  const ids = ["n0", "n1", "n2"].map((name) => NodeId.make(name))
  const stores = Layer.succeedContext(yield* Layer.build(NodeProgram.layerMemory))
  const inboxes = new Map<NodeId, Queue.Queue<Message>>()
  const sendUnsafe = (message: Message) => {
    const inbox = inboxes.get(message.dest)
    return inbox !== undefined && Queue.offerUnsafe(inbox, message)
  }

  const clients = yield* Effect.forEach(ids, (id) =>
    Effect.gen(function* () {
      const inbox = yield* Queue.unbounded<Message>()
      inboxes.set(id, inbox)
      const { client, transport } = LocalClient.make(id, {
        run: (onMessage) => Effect.forever(Effect.flatMap(Queue.take(inbox), onMessage)),
        send: (message) => Effect.sync(() => void sendUnsafe(message)),
        sendUnsafe
      })
      yield* NodeProgram.run(layer, stores).pipe(Effect.provideService(Transport, transport), Effect.forkScoped)
      return client
    })
  )
  yield* Effect.yieldNow
  // A node that starts may wait for others.
  yield* Effect.forEach(clients, (client, i) => client.call("init", { node_id: ids[i]!, node_ids: ids }), {
    concurrency: "unbounded"
  })
  return {
    send: (node, key, msg) => clients[node]!.call("send", { key, msg }),
    pids: [process.pid]
  } satisfies Target
})
