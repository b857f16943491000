/**
 * One leader and read replicas: the first node makes all changes, and every node answers polls and lists committed
 * offsets from its own replica. Suggested in algao1/gossip-glomers.
 *
 * The leader keeps all records and commits in the order in which it applied them, across all logs. Ten times a second,
 * it sends each replica the changes that the replica lacks. A replica always has a prefix of that order, so it derives
 * the same offsets, and a poll never skips a record.
 *
 * A replica is stale by one period and one hop, and for as long as the leader is unreachable. Its polls then lack the
 * latest records, and it lists older offsets than another node has acknowledged. A consumer that resumes there reads
 * records twice, but skips none. Only the commits that a replica has forwarded itself are listed at once.
 *
 * Not guaranteed: anything after a crash of the leader, which has everything only in memory. A send that the network
 * duplicates is appended twice.
 */
import { Effect, Layer, Option, Ref, Schedule, Schema } from "effect"
import { Node, type NodeId, Policy, Rpc, type RpcServer, Timers } from "../../../index.ts"
import { Kafka, Offset } from "../../../protocol.ts"
import { MessageBudget, NodeLimits } from "../../../internal.ts"
import * as OffsetTree from "../../shared/OffsetTree.ts"
import * as Topics from "../../shared/Topics.ts"

/** Sends a replica the leader's changes from the number `first` on. It replies how many changes it now has. */
const Update = Rpc.make("update", {
  request: { first: Offset, changes: Schema.Array(Topics.Change) },
  reply: { count: Offset }
})

/** The leader's state. Its `history` has the changes of all logs, numbered from 0. */
interface Original {
  readonly topics: Topics.Topics
  readonly history: OffsetTree.OffsetTree<Topics.Change>
}

const record = ({ history, topics }: Original, change: Topics.Change): Original => ({
  topics: Topics.apply(topics, change),
  history: OffsetTree.insert(history, [OffsetTree.nextOffset(history), change])
})

/** The maximum number of changes that the leader sends to a replica in one message. */
export const sizes = { fetchedRecords: 1_000 }

const leader: Layer.Layer<never, never, RpcServer | Node | Timers> = Kafka.toLayer(
  Effect.gen(function* () {
    const limits = (yield* NodeLimits).including(sizes)
    const node = yield* Node
    const timers = yield* Timers
    const state = yield* Ref.make<Original>({ topics: Topics.empty, history: OffsetTree.empty })

    for (const replica of node.peers) {
      const acknowledged = yield* Ref.make(0)
      // The leader sends an update even if it has no changes, so that it notices a replica that has restarted.
      const update = Effect.gen(function* () {
        const first = yield* Ref.get(acknowledged)
        const { history } = yield* Ref.get(state)
        const missing = OffsetTree.slice(history, first, Infinity, limits.fetchedRecords).map(([, change]) => change)
        const changes = MessageBudget.firstPart(missing, MessageBudget.of(limits, "fetchedRecords"))
        const { count } = yield* node
          .call(Update, replica, { first, changes }, { schedule: Policy.resendUntilAnswered })
          .pipe(Effect.retry(Policy.retryUntilSuccess))
        yield* Ref.set(acknowledged, count)
      })
      yield* timers.recur(`update ${replica}`, Schedule.spaced("100 millis"), update)
    }

    return {
      ...Topics.reads(Effect.map(Ref.get(state), ({ topics }) => topics)),
      send: ({ key, msg }) =>
        Ref.modify(state, (old) => [{ offset: Topics.nextOffset(old.topics, key) }, record(old, [key, msg])]),
      commit_offsets: ({ offsets }) =>
        Ref.modify(state, (old) => [{}, Option.toArray(Topics.uncommitted(old.topics, offsets)).reduce(record, old)])
    }
  })
)

/** A replica's state, which includes the first `count` changes. */
interface Replica {
  readonly topics: Topics.Topics
  readonly count: number
}

/** Applies a message's changes that the replica lacks, unless changes before the number `first` are missing too. */
const extend = ({ count, topics }: Replica, first: number, changes: ReadonlyArray<Topics.Change>): Replica => {
  const fresh = first > count ? [] : changes.slice(count - first)
  return { topics: fresh.reduce(Topics.apply, topics), count: count + fresh.length }
}

const replicaOf = (leaderId: NodeId): Layer.Layer<never, never, RpcServer | Node> =>
  Kafka.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      const replica = yield* Ref.make<Replica>({ topics: Topics.empty, count: 0 })
      yield* node.handle(Update, ({ changes, first }) =>
        Effect.map(
          Ref.updateAndGet(replica, (old) => extend(old, first, changes)),
          ({ count }) => ({ count })
        )
      )
      return {
        ...Topics.reads(Effect.map(Ref.get(replica), ({ topics }) => topics)),
        send: (request) => node.call(Kafka.send, leaderId, request),
        commit_offsets: Effect.fnUntraced(function* ({ offsets }) {
          yield* node.call(Kafka.commit_offsets, leaderId, { offsets })
          return yield* Ref.modify(replica, (old) => [{}, { ...old, topics: Topics.commit(old.topics, offsets) }])
        })
      }
    })
  )

export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Layer.unwrap(
  Effect.map(Node, ({ id, nodeIds: [first] }) => (id === first ? leader : replicaOf(first)))
)
