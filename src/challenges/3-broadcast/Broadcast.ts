/**
 * Our broadcast nodes: {@link layer} replicates every value to all nodes, {@link singleNode} only remembers values.
 *
 * `challenge.ts` makes the strategies from `layer`, such as `direct` and `hub-300`, each with a topology and a flush.
 */
import { Effect, MutableHashSet, type Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import type { Request } from "../../protocol/Rpc.ts"
import type { RpcError } from "../../protocol/RpcError.ts"
import { Broadcast } from "../../protocol/WorkloadCalls.ts"
import { Node } from "../../services/Node.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import type { Flush } from "../../services/replication/Flush.ts"
import * as Replication from "../../services/replication/Replication.ts"
import * as Topology from "../../services/replication/Topology.ts"
import * as Journal from "../../services/storage/Journal.ts"

/** The two settings that distinguish our replicated strategies. */
export interface Options {
  /** Where a new value is sent first. `"given"`: to the neighbours in Maelstrom's `topology` message. */
  readonly topology: Topology.Topology | "given"
  /** When a new value is sent. */
  readonly flush: Flush
}

/**
 * A node that replicates its values. `Durability` determines when a value is acknowledged and shown to readers. With
 * `memory`, the default, this happens at once, and the value is lost if its node crashes before it has sent it. A
 * restarted node gets all values from its peers.
 */
export const layer = ({ flush, topology }: Options): NodeLayer =>
  Broadcast.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const known = makeKnown()
      let given = Topology.neighbourhood({}, node.id)
      const replication = yield* Replication.make({
        name: "broadcast",
        item: Json,
        topology: topology === "given" ? Topology.neighbours(() => given) : topology,
        flush,
        deliver: known.add,
        snapshots: { element: Json, take: () => known.values, merge: (values) => values.forEach(known.add) }
      })

      return {
        topology: ({ topology }) =>
          Effect.sync(() => {
            given = Topology.neighbourhood(topology, node.id)
            return {}
          }),
        ...handlers(known, replication)
      }
    })
  )

/** The node of 3a. With `Durability` `synced`, a value is acknowledged once it is on disk, and survives a crash. */
export const singleNode = Broadcast.toLayer(
  Effect.gen(function* () {
    const known = makeKnown()
    const log = yield* Journal.open("values", Json, known.add)
    return {
      topology: () => Effect.succeed({}),
      ...handlers(known, { appendWith: (make) => log.append(make()), durable: log.durable })
    }
  })
)

/** A set of JSON values, compared by content. */
export interface KnownValues extends ReturnType<typeof makeKnown> {}

/** An empty set. */
export const makeKnown = () => {
  const seen = MutableHashSet.empty<Schema.Json>()
  const values: Array<Schema.Json> = []
  return {
    /** All values in the order in which they were added. */
    values: values as ReadonlyArray<Schema.Json>,
    has: (value: Schema.Json): boolean => MutableHashSet.has(seen, value),
    /** Adds a value. Returns whether it is new. */
    add: (value: Schema.Json): boolean => {
      if (MutableHashSet.has(seen, value)) {
        return false
      }
      MutableHashSet.add(seen, value)
      values.push(value)
      return true
    }
  }
}

/** Where new values are recorded: a replicated log, or a log on disk. */
export interface Log {
  /** Appends the value that `make` returns. Whatever `make` changes takes effect in the same step. */
  appendWith(make: () => Schema.Json): Effect.Effect<unknown>
  /** Completes once everything appended so far is as safe as `Durability` requires. */
  readonly durable: Effect.Effect<void, RpcError>
}

/** Appends new values to the log, and answers only with values that are durable. */
export const handlers = (known: KnownValues, { appendWith, durable }: Log) => ({
  // `Eager`, because a single node has nothing to wait for: the reply is sent without starting a fiber.
  broadcast: Effect.fnUntracedEager(function* ({ message }: Request<typeof Broadcast.broadcast>) {
    if (!known.has(message)) {
      yield* appendWith(() => {
        known.add(message)
        return message
      })
    }
    yield* durable
    return {}
  }),

  read: Effect.fnUntracedEager(function* () {
    const { length } = known.values
    yield* durable
    // Values that arrived during the wait may not be durable yet, so they are left out. The list may be long, so it is
    // copied only in that case.
    return { messages: known.values.length === length ? known.values : known.values.slice(0, length) }
  })
})
