/**
 * Queues: a node has a queue for each neighbour in Maelstrom's topology, and empties it every 150 ms into one message.
 * If the message is not acknowledged within 250 ms, its values return to the queue.
 *
 * After algao1/gossip-glomers, 3b to 3e. An edge costs four messages in each period in which both of its nodes have new
 * values, however many values there are. A value waits at each hop, so it takes longer on the official grid than along
 * a tree. Nothing is lost in partitions. But a restarted node lacks all values that it had acknowledged, even if that
 * is a single value. A round trip that takes longer than 250 ms only repeats values.
 *
 * `limit` adds a second reason to send: the queue holds that many values. Under load this costs messages and saves
 * time.
 */
import { Effect, Schedule, type Schema } from "effect"
import type { NodeId } from "../../../protocol/NodeId.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { Node } from "../../../services/Node.ts"
import { Timers } from "../../../services/Timers.ts"
import * as Dissemination from "./Dissemination.ts"

/** Sends the values of a queue every 150 ms, and as soon as there are `limit`. */
export const layer = (limit = Number.POSITIVE_INFINITY): NodeLayer =>
  Dissemination.layer(
    Effect.fnUntraced(function* ({ learn, neighbours }) {
      const node = yield* Node
      const timers = yield* Timers
      const scope = yield* Effect.scope
      const queues = new Map<NodeId, Array<Schema.Json>>(node.peers.map((id) => [id, []]))

      const flush = (id: NodeId, queue: Array<Schema.Json>) => {
        const values = queue.splice(0)
        return values.length === 0
          ? Effect.void
          : node.call(Dissemination.AcknowledgedTell, id, { values }, { schedule: patience }).pipe(
              Effect.catch(() => Effect.sync(() => void queue.push(...values))),
              Effect.forkIn(scope)
            )
      }
      const pass = Dissemination.passing(neighbours, (id, values) => {
        const queue = queues.get(id)
        queue?.push(...values)
        return queue === undefined || queue.length < limit ? Effect.void : flush(id, queue)
      })
      yield* node.handle(Dissemination.AcknowledgedTell, ({ values }, { src }) =>
        Effect.as(pass(learn(values), src), {})
      )
      yield* timers.recur(
        "broadcast: empty the queues",
        Schedule.spaced("150 millis"),
        Effect.suspend(() => Effect.forEach(queues, ([id, queue]) => flush(id, queue), { discard: true }))
      )
      return (value) => pass([value])
    })
  )

/** How long a node waits for an acknowledgement. */
const patience = Schedule.duration("250 millis")
