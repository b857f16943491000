/**
 * Challenge 5c: logs in memory, each with one owner and a copy at every node.
 *
 * The owner assigns the offsets of its logs one after another, so they are unique and have no gaps. Other nodes forward
 * sends to the owner, each with an id, and the owner appends a record once for each id. It sends records to all nodes
 * in batches and in order, so every copy is a prefix of the owner's log, and any node can answer polls at once without
 * skipping a record. Committed offsets travel with the records and are merged by maximum. A node that lacks a commit
 * returns a lower offset, which is safe.
 *
 * With `Durability` `synced`, a restarted node has its logs. Otherwise it catches up from its peers before it accepts
 * sends. It then skips many offsets, because it may have assigned the next ones to records that it never sent: those
 * records are lost, and their offsets must not be used again. Consumers see a gap, which Kafka allows. Its new records
 * depend on its earlier records (`CausalOrder`), so other nodes show them in that order.
 *
 * Not guaranteed: sends to a log whose owner is unreachable. With `memory`, a record is lost if its owner crashes
 * before its next batch, which is at most 50 ms later.
 */
import { Effect, HashMap, HashSet, Layer, Option, Result, Schedule, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as Rpc from "../../../protocol/Rpc.ts"
import { type RpcError, TemporarilyUnavailable, Timeout } from "../../../protocol/RpcError.ts"
import type { RpcServer } from "../../../protocol/Rpcs.ts"
import { Kafka, Offset } from "../../../protocol/WorkloadCalls.ts"
import { Durability } from "../../../services/Durability.ts"
import { idGenerator } from "../../../services/Incarnation.ts"
import { Node } from "../../../services/Node.ts"
import * as Policy from "../../../services/Policy.ts"
import * as Flush from "../../../services/replication/Flush.ts"
import * as Replicated from "../../../services/replication/Replicated.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import type { Storage } from "../../../services/Storage.ts"
import type { StorageError } from "../../../services/storage/StorageError.ts"
import type { Timers } from "../../../services/Timers.ts"
import { Ownership, rendezvous } from "../Ownership.ts"
import * as Startup from "../Startup.ts"
import * as Topics from "../Topics.ts"
import * as OwnedTopics from "./OwnedTopics.ts"

const handlers: Layer.Layer<never, StorageError, RpcServer | Ownership | Replicated.Gossip> = Kafka.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const ownerOf = yield* Ownership
    const nextId = yield* idGenerator
    const shared = yield* Replicated.gossip("log", OwnedTopics.fold, { outputCommit: true })
    // A forwarded send is refused in time for its sender to try again, see `whileRefused`.
    const caughtUp = yield* Startup.begin(shared.caughtUp, "800 millis")
    const canLoseRecords = (yield* Durability) !== "synced" && node.peers.length > 0

    /** Appends a record to a log of this node, unless the log has the record of a forwarded send with this id. */
    const append = Effect.fnUntraced(function* (key: string, record: Schema.Json, id?: string) {
      yield* caughtUp
      const restarts = yield* shared.restarts
      return yield* shared.modifyOrFail((order, log) => {
        const { continued, forwarded, topics } = order.state
        const known = id === undefined ? Option.none() : HashMap.get(forwarded, id)
        if (Option.isSome(known)) {
          return Result.succeed([{ offset: known.value }, Option.none()])
        }
        if (canLoseRecords && log.unconfirmed >= maxUnconfirmed) {
          return Result.fail(new TemporarilyUnavailable({ text: `no peer has the last ${maxUnconfirmed} records` }))
        }
        const offset = Topics.nextOffset(topics, key) + (HashSet.has(continued, key) ? 0 : restarts * maxUnconfirmed)
        const change = id === undefined ? ([key, offset, record] as const) : ([key, offset, record, id] as const)
        return Result.succeed([{ offset }, Option.some(OwnedTopics.itemOf(order, log, change))])
      })
    })
    yield* node.handle(Forward, ({ key, msg, name }) => append(key, msg, name))

    const forward = Effect.fnUntraced(function* (key: string, msg: Schema.Json) {
      const call = node.call(Forward, ownerOf(key), { key, msg, name: yield* nextId })
      return yield* Policy.retry(call, whileRefused).pipe(
        // The error must be indefinite: the owner may still accept a copy of the request that the network has made.
        Effect.catchTag("TemporarilyUnavailable", ({ text }) => Effect.fail(new Timeout({ text })))
      )
    })

    return {
      send: ({ key, msg }) => (ownerOf(key) === node.id ? append(key, msg) : forward(key, msg)),
      poll: ({ offsets }) => Effect.map(shared.get, ({ state }) => ({ msgs: Topics.poll(state.topics, offsets) })),
      commit_offsets: ({ offsets }) =>
        shared.modify((order, log) => [
          {},
          Option.map(Topics.uncommitted(order.state.topics, offsets), (change) =>
            OwnedTopics.itemOf(order, log, change)
          )
        ]),
      list_committed_offsets: ({ keys }) =>
        Effect.map(shared.get, ({ state }) => ({ offsets: Topics.committed(state.topics, keys) }))
    }
  })
)

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage | Timers> = Layer.provide(handlers, [
  Ownership.layer(rendezvous),
  Topology.layer(Topology.direct),
  Flush.layer(Flush.after("50 millis"))
])

/** A forwarded send. `name` is its id. */
const Forward = Rpc.make("forward_send", {
  request: { key: Schema.String, msg: Json, name: Schema.String },
  reply: { offset: Offset }
})

/** An owner refuses sends while it starts. This schedule lasts longer than that usually takes. */
const whileRefused = Schedule.spaced("100 millis").pipe(
  Schedule.upTo({ times: 3 }),
  Schedule.setInputType<RpcError>(),
  Schedule.while(({ input }) => input._tag === "TemporarilyUnavailable")
)

/**
 * The maximum number of an owner's items that no peer has reported. A crash loses no more than these, so an owner skips
 * this many offsets for each of its restarts. That leaves room for incarnations that sent nothing at all.
 */
const maxUnconfirmed = 10_000
