/**
 * Challenge 5b: logs in `lin-kv`, each with an owner.
 *
 * Each node has a write-ahead log in the store (`StoredLog`). The owner of a log assigns offsets by storing the records
 * in its write-ahead log, and then acknowledges them, so a crash loses nothing. Other nodes forward sends and polls to
 * the owner, which answers polls from memory.
 *
 * Ownership saves messages, but correctness does not depend on it. If an owner does not answer, the forwarding node
 * appends to the owner's write-ahead log itself, or replays it to answer the poll. A send that both nodes append is
 * stored once, because its id is stored with it. So requests are answered as long as the store is available, even in
 * partitions or if a node never returns.
 *
 * A node stores the commits that it receives in its own log, together with its records. To list committed offsets it
 * asks all peers, and replays the logs of those that do not answer.
 *
 * Not guaranteed: sends and commits while the store is silent. They fail with a timeout, and may still take effect. An
 * idle owner may take two seconds to show a record that another node has appended.
 */
import { Array, Effect, Layer, Record, Schema } from "effect"
import {
  Kafka,
  type NodeId,
  Offset,
  Offsets,
  OneWay,
  Rpc,
  type RpcError,
  type RpcServer
} from "../../protocol/index.ts"
import { idGenerator, type LinKv, Node, NodeLimits, resendIfLost, type Timers } from "../../services/index.ts"
import * as FallBack from "./FallBack.ts"
import { Ownership, rendezvous } from "./Ownership.ts"
import * as Poll from "../shared/Poll.ts"
import { Send } from "./Segment.ts"
import { type StoredLog, StoredLogs } from "./StoredLog.ts"
import * as Topics from "../shared/Topics.ts"

export const handlers: Layer.Layer<never, never, RpcServer | Node | Timers | Ownership | StoredLogs> = Kafka.toLayer(
  Effect.gen(function* () {
    const limits = yield* NodeLimits
    const node = yield* Node
    const ownerOf = yield* Ownership
    const logOf = yield* StoredLogs
    const own = logOf(node.id)
    const nextId = yield* idGenerator
    const ping = (peer: NodeId) => node.call(Kafka.poll, peer, { offsets: {} })
    const fallBack = yield* FallBack.make(ping)

    /** Reads the state of a node: this node's from memory, and a peer's by asking it or by replaying its log. */
    const readAt = <A>(id: NodeId, ask: Effect.Effect<A, RpcError>, read: (topics: Topics.Topics) => A) =>
      id === node.id ? Effect.map(own.topics, read) : fallBack.read(id, ask, Effect.map(replay(logOf(id)), read))

    const tellPeers = Effect.forEach(node.peers, (peer) => node.send(StillWriting, peer, {}), { discard: true })
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(own.nextLostRace, tellPeers)))
    yield* node.receive(StillWriting, (_, { src }) => (node.peers.includes(src) ? fallBack.giveTime(src) : Effect.void))

    yield* node.handle(Forward, ({ record }) => Effect.map(own.appendForwarded(record), (offset) => ({ offset })))
    yield* node.handle(ListOwnCommits, ({ keys }) => Effect.map(own.topics, listCommitted(keys)))

    return {
      send: Effect.fnUntraced(function* ({ key, msg }) {
        const owner = ownerOf(key)
        const record: Send = [key, msg, yield* nextId]
        return yield* owner === node.id
          ? appendTo(own, record)
          : fallBack.write(owner, node.call(Forward, owner, { record }), appendTo(logOf(owner), record))
      }),

      poll: Effect.fnUntraced(function* (request) {
        const replies = yield* Effect.forEach(
          Record.toEntries(Array.groupBy(Object.entries(request.offsets), ([key]) => ownerOf(key))),
          ([owner, entries]) => {
            const offsets = Object.fromEntries(entries)
            const ask = resendIfLost(node.call(Kafka.poll, owner, { offsets }), ping(owner))
            return readAt(owner, ask, (topics) => ({ msgs: Topics.poll(limits, topics, offsets) }))
          },
          { concurrency: "unbounded" }
        )
        return {
          msgs: Poll.limit(
            limits,
            replies.flatMap(({ msgs }) => Object.entries(msgs))
          )
        }
      }),

      commit_offsets: ({ offsets }) => Effect.as(own.commit(offsets), {}),

      list_committed_offsets: Effect.fnUntraced(function* ({ keys }) {
        const replies = yield* Effect.forEach(
          node.nodeIds,
          (id) => readAt(id, node.call(ListOwnCommits, id, { keys }), listCommitted(keys)),
          { concurrency: "unbounded" }
        )
        return { offsets: Topics.highest(replies.map(({ offsets }) => offsets)) }
      })
    }
  })
)

export const layer: Layer.Layer<never, RpcError, RpcServer | Node | LinKv | Timers> = Layer.provide(handlers, [
  Ownership.layer(rendezvous),
  StoredLogs.layer
])

/** A send that is forwarded to the owner of its log. */
const Forward = Rpc.make("forward_send", { request: { record: Send }, reply: { offset: Offset } })

/** An owner that has lost a race for its log tells its peers that it reaches the store, so they stop competing. */
const StillWriting = OneWay.make("still_writing", {})

/** Asks a node for the commits that it has received. */
const ListOwnCommits = Rpc.make("list_own_commits", {
  request: { keys: Schema.Array(Schema.String) },
  reply: { offsets: Offsets }
})

const appendTo = (log: StoredLog, send: Send): Effect.Effect<{ readonly offset: number }, RpcError> =>
  Effect.map(log.append(send), (offset) => ({ offset }))

const replay = (log: StoredLog): Effect.Effect<Topics.Topics, RpcError> => Effect.andThen(log.catchUp, log.topics)

const listCommitted =
  (keys: ReadonlyArray<string>) =>
  (topics: Topics.Topics): { readonly offsets: Offsets } => ({ offsets: Topics.committed(topics, keys) })
