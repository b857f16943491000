/**
 * A total order without a leader: Lamport clocks, and a queue that holds each record back until no earlier one can
 * arrive.
 *
 * A record's place is `tick × n + node`, so each of the n nodes can assign places on its own. A node's next record is
 * later than everything that it has received. Every message of a node therefore also says that its later records have a
 * higher tick: its watermark. All records below the lowest watermark of all nodes have arrived, and are released in
 * order.
 *
 * A watermark is valid once all earlier items of the same log have arrived, which replication ensures, and all items of
 * the node's earlier logs. A restarted node may have sent some of these only to other nodes. So the watermarks of its
 * new log count once that log is settled (`settle` of `Replication`). Until then, the last watermark of its earlier log
 * stays in force.
 *
 * After Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System" (1978).
 */
import { Effect, Fiber, Schema } from "effect"
import { TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import type { Origin } from "../../services/replication/Replication.ts"
import { Incarnation } from "../../services/Incarnation.ts"
import { firstFrom } from "./Logs.ts"

/** The place of an item, by its tick and the index of its node among `size` nodes. */
export const placeOf = (tick: number, node: number, size: number): number => tick * size + node

/** Items with their places. */
type Waiting<A> = ReadonlyArray<readonly [place: number, value: A]>

export interface Options<A> {
  readonly nodeIds: ReadonlyArray<NodeId>
  readonly self: NodeId
  /** Receives each item once no earlier item can arrive, in order of their places. */
  readonly release: (place: number, value: A) => void
}

/** Orders values of type `A`. */
export const make = <A>({ nodeIds, release, self }: Options<A>) => {
  const watermarks = makeWatermarks()
  /** Held items in order of their places. */
  const queue: Array<readonly [place: number, value: A]> = []
  let next = 0
  /** The log to which this node appends. */
  let present: Origin | undefined
  /** The last watermark that this node has sent, and in which log. */
  let promised = { log: -1, tick: 0 }

  const hold = (place: number, value: A) => {
    const index = firstFrom(queue, place)
    if (queue[index]?.[0] !== place) {
      queue.splice(index, 0, [place, value])
    }
  }

  /** The lowest place that an item which has not arrived may have. */
  const watermark = () => {
    const isSettled = present !== undefined && watermarks.isSettled(present)
    return Math.min(
      ...nodeIds.map((node, index) =>
        placeOf(node === self && isSettled ? next : watermarks.of(node), index, nodeIds.length)
      )
    )
  }

  const releaseReady = () => {
    for (const [place, value] of queue.splice(0, firstFrom(queue, watermark()))) {
      release(place, value)
    }
  }

  /** Records a node's watermark: its later items in this log have at least this tick. */
  const promise = (log: Origin, tick: number) => {
    watermarks.add(log, tick)
    next = Math.max(next, tick)
    releaseReady()
  }

  return {
    /** The tick of the next item that this node appends. */
    get next(): number {
      return next
    },

    /** Raises this node's clock to a tick. */
    advance: (tick: number): void => {
      next = Math.max(next, tick)
      releaseReady()
    },

    /** Adds an item of this node, and returns its tick. See {@link placeOf}. */
    append: (log: Origin, value: A): number => {
      const tick = next
      present = log
      hold(placeOf(tick, nodeIds.indexOf(self), nodeIds.length), value)
      promise(log, tick + 1)
      promised = { log: log.incarnation, tick: next }
      return tick
    },

    /** Adds an item of another node, or of an earlier incarnation of this one. */
    receive: (log: Origin, tick: number, value: A): void => {
      hold(placeOf(tick, nodeIds.indexOf(log.node), nodeIds.length), value)
      promise(log, tick + 1)
    },

    promise,

    /**
     * This node's watermark, which `Replication` sends with a flush if other nodes have advanced the clock since the
     * last flush.
     */
    atFlush: {
      isWanted: ({ incarnation }: Origin): boolean => next > (promised.log === incarnation ? promised.tick : 0),
      make: (log: Origin): number => {
        promised = { log: log.incarnation, tick: next }
        promise(log, next)
        return next
      }
    },

    /** Marks these logs as the current logs of all nodes: no item of an earlier log can arrive. */
    settle: (logs: ReadonlyArray<Origin>): void => {
      present = logs.find(({ node }) => node === self)
      logs.forEach(watermarks.settle)
      releaseReady()
    },

    /**
     * The held items and the watermarks, for a snapshot. `merge` imports them from a node that also has all earlier
     * items.
     */
    take: () => {
      if (present !== undefined) {
        // Valid without having been sent: a node that receives this snapshot has everything that this node has
        // appended.
        watermarks.add(present, next)
      }
      return { waiting: queue as Waiting<A>, promises: watermarks.take() }
    },

    merge: (waiting: Waiting<A>, taken: ReadonlyArray<Watermark>): void => {
      // Most items belong at the end of the queue, where inserting is fast.
      for (const [place, value] of waiting.toSorted(([a], [b]) => a - b)) {
        hold(place, value)
      }
      for (const promise of taken) {
        watermarks.merge(promise)
        next = Math.max(next, promise.from)
      }
      releaseReady()
    }
  }
}

/**
 * Runs the work that must precede a node's first append, such as catching up. Returns an effect that requests use to
 * wait for that work.
 */
export const beginWith = Effect.fnUntraced(function* (start: Effect.Effect<void>) {
  const started = yield* Effect.forkScoped(start)
  // Before the node answers `init`, if possible: a partition may begin as soon as all nodes have answered.
  yield* Effect.timeoutOption(Fiber.join(started), patience)
  return Effect.timeoutOrElse(Fiber.join(started), {
    duration: patience,
    orElse: () => Effect.fail(new TemporarilyUnavailable({ text: "this node has just started" }))
  })
})

/** Shorter than the timeout of clients. */
const patience = "4 seconds"

/**
 * A tick of a Lamport clock. The limit does not depend on the receiver, so all nodes reject the same items. At the four
 * ticks a millisecond of `leaderless`, a node stays below it even if its clock is wrong by a century. With 500 nodes,
 * places are still safe integers.
 */
export const Tick = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 2 ** 44 }))

/** A node's watermark in a log, and whether that log is settled. The field names are part of stored journals. */
export const Watermark = Schema.Struct({
  by: Schema.Tuple([NodeId, Incarnation]),
  from: Tick,
  settled: Schema.Boolean
})
export type Watermark = typeof Watermark.Type

interface Source {
  from: number
  /** The last settled log. */
  settled: Incarnation
  /** The watermarks of later logs. */
  readonly unsettled: Map<Incarnation, number>
}

/** The watermarks of all nodes. */
const makeWatermarks = () => {
  const sources = new Map<NodeId, Source>()
  const sourceOf = (node: NodeId): Source => {
    const source = sources.get(node) ?? { from: 0, settled: -1, unsettled: new Map() }
    sources.set(node, source)
    return source
  }

  /** Records a watermark: the node appends nothing below `from` in this log. */
  const add = ({ incarnation, node }: Origin, from: number) => {
    const source = sourceOf(node)
    if (incarnation <= source.settled) {
      source.from = Math.max(source.from, from)
    } else {
      source.unsettled.set(incarnation, Math.max(from, source.unsettled.get(incarnation) ?? 0))
    }
  }

  /** Marks this log as the current log of its node: no item of an earlier log can arrive. */
  const settle = ({ incarnation, node }: Origin) => {
    const source = sourceOf(node)
    source.settled = Math.max(source.settled, incarnation)
    for (const [log, from] of source.unsettled) {
      if (log <= source.settled) {
        source.unsettled.delete(log)
        source.from = Math.max(source.from, from)
      }
    }
  }

  return {
    add,
    settle,
    /** Whether no item of an earlier log of the same node can arrive. */
    isSettled: ({ incarnation, node }: Origin): boolean => incarnation <= sourceOf(node).settled,
    /** The valid watermark of a node. */
    of: (node: NodeId): number => sourceOf(node).from,
    /** All watermarks, for a snapshot. `merge` imports one. */
    take: () =>
      Array.from(sources).flatMap(([node, { from, settled, unsettled }]) =>
        Array.from(unsettled, ([log, from]): Watermark => ({ by: [node, log], from, settled: false })).concat(
          settled < 0 ? [] : { by: [node, settled], from, settled: true }
        )
      ),
    merge: ({ by: [node, incarnation], from, settled: isSettled }: Watermark): void => {
      if (isSettled) {
        settle({ node, incarnation })
      }
      add({ node, incarnation }, from)
    }
  }
}
