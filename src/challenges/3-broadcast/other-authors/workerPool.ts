/**
 * Worker pool: a node queues each new value once for every neighbour in Maelstrom's topology, except its sender. A
 * fixed number of workers take these messages from the queue and send them. If no reply arrives within 100 ms, the
 * message is queued again after a jittered delay, and the worker takes the next one.
 *
 * After a published solution of 3c, of which only the description is known. The size of the pool and the delay are
 * ours. A message leaves the queue for good only when it is acknowledged, so nothing is lost in partitions. But a value
 * costs twice the messages of flooding, and is repeated on its own as long as a neighbour is cut off. If a round trip
 * takes longer than 100 ms, values still arrive, but are repeated forever.
 */
import { Effect, type Layer, Queue, Schedule } from "effect"
import { Node, type NodeId, type RpcServer, Timers } from "../../../index.ts"
import * as Dissemination from "./Dissemination.ts"

export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Dissemination.layer(
  Effect.fnUntraced(function* ({ learn, neighbours }) {
    const node = yield* Node
    const timers = yield* Timers
    // The queue has at most one message for each known value and neighbour, which bounds its length.
    const queue = yield* Queue.unbounded<{ readonly to: NodeId; readonly values: Dissemination.Values }>()

    const work = Effect.gen(function* () {
      const { to, values } = yield* Queue.take(queue)
      // `delay` has a single step, so this timer fires once.
      const queueAgain = timers.recur("broadcast: queue again", delay, Queue.offer(queue, { to, values }))
      yield* node
        .call(Dissemination.AcknowledgedTell, to, { values }, { schedule: timeout })
        .pipe(Effect.catch(() => queueAgain))
    })
    yield* Effect.replicateEffect(Effect.forkScoped(Effect.forever(work)), workers)

    const relay = Dissemination.relayTo(neighbours, (to, values) => Queue.offer(queue, { to, values }))
    yield* Dissemination.acknowledgeAndRelay(learn, relay)
    return (value) => relay([value])
  })
)

const workers = 32

/** How long a worker waits for a reply. */
const timeout = Schedule.duration("100 millis")

/** How long an unanswered message waits before it is queued again. The jitter spreads the retries of a burst. */
const delay = Schedule.jittered(Schedule.duration("500 millis"))
