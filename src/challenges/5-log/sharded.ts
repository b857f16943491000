/**
 * Challenge 5b: logs in `lin-kv`, each with an owner.
 *
 * Each node has a write-ahead log in the store (`StoredLog`). The owner of a log assigns offsets by storing the records
 * in its write-ahead log, and then acknowledges them. Records that arrive meanwhile are stored together. Other nodes
 * forward sends and polls to the owner, which answers polls from memory.
 *
 * Ownership saves messages, but correctness does not depend on it. If an owner does not answer, the forwarding node
 * appends to the owner's write-ahead log itself, or replays it to answer the poll. A send that both nodes append is
 * stored once, because its name is stored with it. So requests are answered as long as the store is available, even in
 * partitions or if a node never returns.
 *
 * A node stores the commits that it receives in its own log, together with its records. To list committed offsets it
 * asks all peers, and replays the logs of those that do not answer.
 */
import { Array, Effect, Record, Schema } from "effect"
import { Kafka, Offset, Offsets } from "../../protocol/WorkloadCalls.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import * as Rpc from "../../protocol/Rpc.ts"
import type { RpcError } from "../../protocol/RpcError.ts"
import { makeIds } from "../../services/Incarnation.ts"
import { Node } from "../../services/Node.ts"
import * as Policy from "../../services/Policy.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Logs from "./Logs.ts"
import * as StoredLog from "./StoredLog.ts"

/** Every acknowledged record and commit is in the store. `ownership` decides which node usually appends to a log. */
export const layer = (ownership: (nodeIds: ReadonlyArray<NodeId>) => Logs.Ownership): NodeLayer =>
  Kafka.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const ownerOf = ownership(node.nodeIds)
      const nextId = yield* makeIds
      const own = yield* StoredLog.make(node.id)
      const others = new Map(
        yield* Effect.forEach(node.peers, (peer) => Effect.map(StoredLog.make(peer), (log) => [peer, log] as const))
      )
      yield* own.catchUp
      yield* own.keep

      /** Nodes that have not replied since a request to them timed out. */
      const silent = new Set<NodeId>()

      /**
       * Asks a node, and answers from its log in the store if there is no answer within `patience`. The first result
       * counts. A node that failed to answer is not waited for again until it answers.
       */
      const askOr = <A>(
        peer: NodeId,
        asked: Effect.Effect<A, RpcError>,
        answer: (log: StoredLog.StoredLog) => Effect.Effect<A, RpcError>
      ): Effect.Effect<A, RpcError> =>
        Effect.suspend(() => {
          if (peer === node.id) {
            return answer(own)
          }
          const reading = Effect.suspend(() => {
            silent.add(peer)
            return answer(others.get(peer)!)
          })
          const answered = Effect.tap(Policy.idempotent(asked), () => Effect.sync(() => silent.delete(peer)))
          return Effect.raceFirst(
            Effect.catch(answered, () => reading),
            silent.has(peer) ? reading : Effect.delay(reading, patience)
          )
        })
      /** Reads from a log. The node's own log needs no replay first. */
      const readFrom = <A>(log: StoredLog.StoredLog, read: () => A) =>
        Effect.map(log === own ? Effect.void : log.catchUp, read)

      yield* node.handle(Forward, ({ record }) => own.append(record))
      yield* node.handle(ListOwnCommits, ({ keys }) => Effect.sync(() => ({ offsets: own.logs().committed(keys) })))

      return {
        send: ({ key, msg }) => {
          const owner = ownerOf(key)
          const record: StoredLog.NamedRecord = [key, msg, nextId()]
          return askOr(owner, node.call(Forward, owner, { record }), (log) => log.append(record))
        },

        poll: Effect.fnUntraced(function* ({ offsets }) {
          const polled = yield* Effect.forEach(
            Record.toEntries(Array.groupBy(Object.entries(offsets), ([key]) => ownerOf(key))),
            ([owner, entries]) =>
              askOr(owner, node.call(Kafka.poll, owner, { offsets: Object.fromEntries(entries) }), (log) =>
                readFrom(log, () => ({ msgs: log.logs().poll(entries) }))
              ),
            { concurrency: "unbounded" }
          )
          return { msgs: Logs.withinLimits(polled.flatMap(({ msgs }) => Object.entries(msgs))) }
        }),

        commit_offsets: ({ offsets }) => Effect.as(own.commit(offsets), {}),

        list_committed_offsets: Effect.fnUntraced(function* ({ keys }) {
          const listed = yield* Effect.forEach(
            node.peers,
            (peer) =>
              askOr(peer, node.call(ListOwnCommits, peer, { keys }), (log) =>
                readFrom(log, () => ({ offsets: log.logs().committed(keys) }))
              ),
            { concurrency: "unbounded" }
          )
          return { offsets: Logs.highest([own.logs().committed(keys), ...listed.map(({ offsets }) => offsets)]) }
        })
      }
    })
  )

/** A send that is forwarded to the owner of its log. */
const Forward = Rpc.make("forward_send", { request: { record: StoredLog.NamedRecord }, reply: { offset: Offset } })

/** Asks a node for the commits that it received. */
const ListOwnCommits = Rpc.make("list_own_commits", {
  request: { keys: Schema.Array(Schema.String) },
  reply: { offsets: Offsets }
})

/** How long a node may take to answer before its log is read as well. */
const patience = "1 second"
