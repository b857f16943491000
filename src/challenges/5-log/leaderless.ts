/**
 * Challenge 5c: logs in memory without owners, with a copy at every node.
 *
 * A node that receives a send assigns the offset by its own Lamport clock, and forwards nothing. Offsets are
 * `tick × n + node`, so no two nodes assign the same offset. They have gaps, which Kafka allows. Records are sent to
 * all other nodes in batches. A poll returns records up to the lowest watermark of all nodes (see `TotalOrder`), so it
 * skips nothing, and all nodes return the same records. A record is visible once it has arrived and the other nodes
 * have reported higher watermarks: one flush and one hop later than with owners. An idle node whose clock was advanced
 * by others sends its watermark with its next flush. In clusters of more than five nodes all messages go through a hub,
 * which takes twice as long and saves most of them.
 *
 * Sends are always available, even during partitions. Polls are always answered, but while one node is down, no node
 * returns new records. If nodes can disappear permanently, logs with owners (`replicated`) are better.
 *
 * A record is acknowledged once it is as safe as `Durability` requires. With `memory` that is at once: a crashed node
 * loses its unsent records: those of the last 50 ms, or of the whole time in which it was cut off. The same is true of
 * commits, which are merged by maximum.
 *
 * With `synced`, a restarted node continues above its last clock at once, even if it reaches no other node: its peers
 * have received nothing that is not on its disk (`outputCommit` of `Replication`).
 *
 * Without a disk, a restarted node no longer knows which offsets it assigned, so it rejects sends and lists until it
 * has caught up. Its clock is then above every offset that a poll has returned, since polls return offsets below all
 * watermarks. It also has to skip offsets that it may have assigned without replicating them. No cluster appends more
 * than `ticksPerMilli` records a millisecond on average, so it continues at the tick that corresponds to the present
 * time. Two limits remain: if all reachable nodes have crashed too, logs start again at 0; and if the node's clock was
 * set back, the time does not bound the offsets that it assigned. If its clock is ahead, it only skips more offsets,
 * and the other nodes follow.
 */
import { Effect, Schema } from "effect"
import { isList, Json } from "../../protocol/Json.ts"
import { Kafka, Offset, Offsets } from "../../protocol/WorkloadCalls.ts"
import * as Flush from "../../services/replication/Flush.ts"
import * as Incarnation from "../../services/Incarnation.ts"
import * as Replication from "../../services/replication/Replication.ts"
import * as Topology from "../../services/replication/Topology.ts"
import { Node } from "../../services/Node.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Logs from "./Logs.ts"
import * as TotalOrder from "./TotalOrder.ts"

export const layer: NodeLayer = Kafka.toLayer(
  Effect.gen(function* () {
    const { id: self, nodeIds } = yield* Node
    const logs = Logs.make()
    const order = TotalOrder.make<Keyed>({
      nodeIds,
      self,
      release: (offset, [key, record]) => logs.put(key, offset, record)
    })
    /** The earliest start time of any node known to this node. */
    let since = Number.POSITIVE_INFINITY

    const replication = yield* Replication.make({
      name: "log",
      item: Item,
      topology: Topology.directOrStar,
      flush: Flush.after("50 millis"),
      outputCommit: true,
      deliver: (item, origin) => {
        since = Math.min(since, origin.incarnation)
        if (isList(item)) {
          const [key, tick, record] = item
          return order.receive(origin, tick, [key, record])
        }
        return typeof item === "number" ? order.promise(origin, item) : logs.commit(item)
      },
      settle: order.settle,
      atFlush: order.atFlush,
      snapshots: {
        element: Element,
        take: () => {
          const { promises, waiting } = order.take()
          return [
            ...logs.records(),
            ...waiting.map(([offset, [key, record]]) => [key, offset, record] as const),
            ...promises.map((promise) => ({ promise })),
            ...logs.commits().map((committed) => ({ committed })),
            { since }
          ]
        },
        merge: (elements) => {
          for (const element of elements) {
            if ("committed" in element) {
              logs.commit(element.committed)
            } else if ("since" in element) {
              since = Math.min(since, element.since)
            }
          }
          order.merge(
            elements.filter(isList).map(([key, offset, record]) => [offset, [key, record]]),
            elements.flatMap((element) => ("promise" in element ? [element.promise] : []))
          )
        }
      }
    })
    since = Math.min(since, replication.origin.incarnation)

    // Continues above every offset that this node may have assigned before.
    const hasStarted = yield* TotalOrder.beginWith(
      Effect.andThen(
        replication.caughtUp,
        Effect.sync(() => {
          const { incarnation } = replication.origin
          order.advance(ticksPerMilli * (Incarnation.startedAt(incarnation) - Incarnation.startedAt(since)))
        })
      )
    )

    const handlers = Logs.handlers(logs, replication)
    return {
      send: Effect.fnUntraced(function* ({ key, msg }) {
        yield* hasStarted
        let tick = 0
        yield* replication.appendWith((log) => {
          tick = order.append(log, [key, msg])
          return [key, tick, msg]
        })
        yield* replication.durable
        return { offset: TotalOrder.placeOf(tick, nodeIds.indexOf(self), nodeIds.length) }
      }),
      ...handlers,
      list_committed_offsets: (...request) => Effect.andThen(hasStarted, handlers.list_committed_offsets(...request))
    }
  })
)

/** The key of a log and a record. */
type Keyed = readonly [key: string, record: Schema.Json]

/** An item of the replicated log: a record with its key and tick, a watermark, or committed offsets. */
const Item = Schema.Union([Schema.Tuple([Schema.String, TotalOrder.Tick, Json]), TotalOrder.Tick, Offsets])

/**
 * An element of a snapshot: a record with its key and offset, a watermark, committed offsets, or the first start of a
 * node.
 */
const Element = Schema.Union([
  Schema.Tuple([Schema.String, Offset, Json]),
  Schema.Struct({ promise: TotalOrder.Watermark }),
  Schema.Struct({ committed: Offsets }),
  Schema.Struct({ since: Incarnation.Incarnation })
])

/**
 * The maximum speed of clocks: records per millisecond, on average since the first node started. It also keeps offsets
 * small, because Maelstrom's checker needs memory for every offset up to the highest.
 */
const ticksPerMilli = 4
