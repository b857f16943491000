/**
 * Queues: a node has a queue for each neighbour in Maelstrom's topology, and empties it every 150 ms into one message.
 * If the message is not acknowledged within 250 ms, its values return to the queue.
 *
 * After algao1/gossip-glomers, 3b to 3e. An edge costs four messages in each period in which both of its nodes have new
 * values, however many values there are. A value waits at each hop, so it takes longer on the official grid than along
 * a tree. Nothing is lost in partitions. But a restarted node never gets back the values that it had acknowledged. A
 * round trip that takes longer than 250 ms only repeats values.
 *
 * `limit` adds a second reason to send: the queue holds that many values. Under load this costs messages and saves
 * time.
 */
import { Chunk, Effect, type Layer, Ref, Schedule, type Schema } from "effect"
import { Node, type NodeId, type RpcServer, Timers } from "../../../index.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends each neighbour's queued values every 150 ms, and also as soon as the queue holds `limit` values. */
export const layer = (limit: number = Number.POSITIVE_INFINITY): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Dissemination.layer(
    Effect.fnUntraced(function* ({ learn, neighbours }) {
      const node = yield* Node
      const timers = yield* Timers
      const scope = yield* Effect.scope
      const queues = new Map<NodeId, Queue>(node.peers.map((id) => [id, Ref.makeUnsafe(Chunk.empty<Schema.Json>())]))

      const flush = Effect.fnUntraced(function* (id: NodeId, queue: Queue) {
        const values = Chunk.toArray(yield* Ref.getAndSet(queue, Chunk.empty()))
        if (values.length > 0) {
          yield* node.call(Dissemination.AcknowledgedTell, id, { values }, { schedule: timeout }).pipe(
            Effect.catch(() => enqueue(queue, values)),
            Effect.forkIn(scope)
          )
        }
      })
      const relay = Dissemination.relayTo(
        neighbours,
        Effect.fnUntraced(function* (id, values) {
          const queue = queues.get(id)
          if (queue !== undefined && (yield* enqueue(queue, values)).length >= limit) {
            yield* flush(id, queue)
          }
        })
      )

      yield* Dissemination.acknowledgeAndRelay(learn, relay)
      yield* timers.recur(
        "broadcast: empty the queues",
        Schedule.spaced("150 millis"),
        Effect.forEach(queues, ([id, queue]) => flush(id, queue), { discard: true })
      )
      return (value) => relay([value])
    })
  )

/** The values that wait to be sent to one neighbour. Each known value is queued at most once, which bounds it. */
type Queue = Ref.Ref<Chunk.Chunk<Schema.Json>>

const enqueue = (queue: Queue, values: Dissemination.Values): Effect.Effect<Chunk.Chunk<Schema.Json>> =>
  Ref.updateAndGet(queue, Chunk.appendAll(Chunk.fromIterable(values)))

/** How long a node waits for an acknowledgement. */
const timeout = Schedule.duration("250 millis")
