/**
 * Challenge 5c: logs in memory, each with one owner and a replica at every node.
 *
 * The owner assigns the offsets of its logs one after another, so they are unique and have no gaps. Other nodes forward
 * sends to the owner, each with an id, and the owner appends a record once for each id. It sends records to all nodes
 * in batches and in order, so every replica is a prefix of the owner's log, and any node can answer polls at once
 * without skipping a record. Committed offsets travel with the records and are merged by maximum. A node that lacks a
 * commit returns a lower offset, which is safe.
 *
 * With `Durability` `synced`, a restarted node has its logs. Otherwise it catches up from all peers before it accepts
 * sends, because any one peer may be the only holder of its records. At every level it then skips many offsets, because
 * without a disk it may have assigned the next offsets to records that it never sent. Consumers see a gap, which Kafka
 * allows. Its new records depend on its earlier records (`CausalOrder`), so other nodes show them in that order.
 *
 * Not guaranteed: sends to a log whose owner is unreachable. An owner without a disk also refuses sends once
 * `unconfirmedRecords` of its records have reached no peer. With `memory`, a crash loses such records: those of the
 * last 50 ms, or of the whole time in which the owner was cut off.
 */
import { Duration, Effect, Layer, Option, Result, Schedule, Schema } from "effect"
import {
  Durability,
  idGenerator,
  Node,
  Policy,
  Rpc,
  RpcError,
  type RpcServer,
  type Storage,
  type StorageError,
  type Timers
} from "../../../index.ts"
import { Json, Kafka, Offset } from "../../../protocol.ts"
import { Flush, Replicated, Topology } from "../../../replication.ts"
import { NodeLimits } from "../../../internal.ts"
import { Ownership, rendezvous } from "../Ownership.ts"
import * as Startup from "../../shared/Startup.ts"
import * as Topics from "../../shared/Topics.ts"
import * as OwnedTopics from "./OwnedTopics.ts"

const handlers: Layer.Layer<never, StorageError, RpcServer | Ownership | Replicated.Gossip> = Kafka.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const ownerOf = yield* Ownership
    const nextId = yield* idGenerator
    const needsEveryPeer = (yield* Durability) !== "synced"
    const shared = yield* Replicated.gossip("log", OwnedTopics.fold, { outputCommit: true, needsEveryPeer })
    const append = yield* makeAppend(shared)
    const topics = Effect.map(shared.get, ({ state }) => state.topics)

    const forward = Effect.fnUntraced(function* (key: string, msg: Schema.Json) {
      const call = node.call(Forward, ownerOf(key), { key, msg, name: yield* nextId }, { schedule: Policy.sendOnce })
      return yield* Effect.retry(call, whileRefused).pipe(
        // The error must be indefinite: the owner may still accept a duplicate of the request.
        Effect.catchTag("TemporarilyUnavailable", ({ text }) => Effect.fail(new RpcError.Timeout({ text })))
      )
    })
    yield* node.handle(Forward, ({ key, msg, name }) => append({ key, record: msg, id: name }))

    return {
      ...Topics.reads(topics),
      send: ({ key, msg }) => (ownerOf(key) === node.id ? append({ key, record: msg }) : forward(key, msg)),
      commit_offsets: ({ offsets }) => shared.modify((state, log) => [{}, OwnedTopics.commit(state, log, offsets)])
    }
  })
)

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage | Timers> = Layer.provide(handlers, [
  Ownership.layer(rendezvous),
  Topology.layer(Topology.direct),
  Flush.layer(Flush.after("50 millis"))
])

/**
 * An owner has at most `unconfirmedRecords` records that no peer has confirmed, and skips as many offsets for each of
 * its restarts. The number is part of the stored format, because offsets depend on it.
 */
export const format = { unconfirmedRecords: 10_000 }

/** Returns the function with which an owner appends a record to one of its logs. */
const makeAppend = Effect.fnUntraced(function* (shared: Replicated.Shared<OwnedTopics.State, OwnedTopics.Item>) {
  const { peers } = yield* Node
  const limits = (yield* NodeLimits).including(format)
  const canLoseRecords = (yield* Durability) !== "synced" && peers.length > 0
  // The wait is short, so that a forwarded send is refused in time for its sender to retry, see `whileRefused`.
  const caughtUp = yield* Startup.begin(shared.caughtUp, Duration.divideUnsafe(yield* Policy.WaitTimeout, 5))

  return Effect.fnUntraced(function* (send: OwnedTopics.Send) {
    yield* caughtUp
    const gap = (yield* shared.restarts) * limits.unconfirmedRecords
    return yield* shared.modifyOrFail((state, log) => {
      const [offset, item] = OwnedTopics.append(state, log, send, gap)
      return Option.isSome(item) && canLoseRecords && limits.markIfReached("unconfirmedRecords", log.unconfirmed)
        ? Result.fail(
            new RpcError.TemporarilyUnavailable({ text: `no peer has the last ${limits.unconfirmedRecords} records` })
          )
        : Result.succeed([{ offset }, item])
    })
  })
})

/** Forwards a send to the owner of its log. `name` is the send's unique id, by which duplicates are recognised. */
const Forward = Rpc.make("forward_send", {
  request: { key: Schema.String, msg: Json, name: Schema.String },
  reply: { offset: Offset }
})

/** Retries a forwarded send that the owner refused, as it does while it starts. That usually takes less time. */
const whileRefused = Schedule.spaced("100 millis").pipe(Schedule.upTo({ times: 3 }), Policy.whileUnavailable)
