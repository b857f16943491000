/**
 * One leader and read replicas: the first node appends all records, and every node answers polls from its own copy.
 *
 * The leader keeps all records in the order in which it appended them, across all logs. A replica fetches the records
 * after its last record, ten times a second. It always has a prefix of that order, so it derives the same offsets, and
 * a poll never skips a record.
 *
 * Not guaranteed: anything after a crash of the leader, which has all records only in memory. While the leader is
 * unreachable, a replica answers only polls. A send that the network duplicates is appended twice.
 */
import { Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Json, Kafka, type NodeId, Offset, Rpc, type RpcServer } from "../../../protocol/index.ts"
import { MessageBudget, Node, NodeLimits, Timers } from "../../../services/index.ts"
import * as OffsetTree from "../../shared/OffsetTree.ts"
import * as Topics from "../../shared/Topics.ts"

/** A record with its key and offset. */
const Appended = Schema.Tuple([Schema.String, Offset, Json])
type Appended = typeof Appended.Type

/** Fetches the records that follow the first `count`. */
const Fetch = Rpc.make("fetch", { request: { count: Offset }, reply: { records: Schema.Array(Appended) } })

/** When a replica fetches: after the last reply, and again while there is no reply. */
const schedule = Schedule.spaced("100 millis")

interface Copy {
  readonly topics: Topics.Topics
  /** The records of all logs, numbered from 0 in the order in which the leader appended them. */
  readonly history: OffsetTree.OffsetTree<Appended>
}

const empty: Copy = { topics: Topics.empty, history: OffsetTree.empty }

const add = ({ history, topics }: Copy, appended: Appended): Copy => ({
  topics: Topics.put(topics, ...appended),
  history: OffsetTree.insert(history, [OffsetTree.nextOffset(history), appended])
})

const after = (limits: NodeLimits, { history }: Copy, count: number): ReadonlyArray<Appended> =>
  MessageBudget.firstPart(
    OffsetTree.slice(history, count, Infinity, limits.fetchedRecords).map(([, record]) => record),
    MessageBudget.of(limits, "fetchedRecords")
  )

const leader: Layer.Layer<never, never, RpcServer | Node> = Kafka.toLayer(
  Effect.gen(function* () {
    const limits = yield* NodeLimits
    const node = yield* Node
    const copy = yield* Ref.make(empty)
    yield* node.handle(Fetch, ({ count }) =>
      Effect.map(Ref.get(copy), (all) => ({ records: after(limits, all, count) }))
    )
    return {
      send: ({ key, msg }) =>
        Ref.modify(copy, (all) => {
          const offset = Topics.nextOffset(all.topics, key)
          return [{ offset }, add(all, [key, offset, msg])]
        }),
      poll: ({ offsets }) =>
        Effect.map(Ref.get(copy), ({ topics }) => ({ msgs: Topics.poll(limits, topics, offsets) })),
      commit_offsets: ({ offsets }) =>
        Ref.modify(copy, (all) => [{}, { ...all, topics: Topics.commit(all.topics, offsets) }]),
      list_committed_offsets: ({ keys }) =>
        Effect.map(Ref.get(copy), ({ topics }) => ({ offsets: Topics.committed(topics, keys) }))
    }
  })
)

const replicaOf = (leaderId: NodeId): Layer.Layer<never, never, RpcServer | Node | Timers> =>
  Kafka.toLayer(
    Effect.gen(function* () {
      const limits = yield* NodeLimits
      const node = yield* Node
      const timers = yield* Timers
      const copy = yield* Ref.make(empty)
      const fetch = Effect.gen(function* () {
        const count = OffsetTree.nextOffset((yield* Ref.get(copy)).history)
        const { records } = yield* node.call(Fetch, leaderId, { count }, { schedule })
        yield* Ref.update(copy, (all) => records.reduce(add, all))
      })
      yield* timers.recur("fetch records", schedule, fetch)
      return {
        send: (request) => node.call(Kafka.send, leaderId, request),
        poll: ({ offsets }) =>
          Effect.map(Ref.get(copy), ({ topics }) => ({ msgs: Topics.poll(limits, topics, offsets) })),
        commit_offsets: (request) => node.call(Kafka.commit_offsets, leaderId, request),
        list_committed_offsets: (request) => node.call(Kafka.list_committed_offsets, leaderId, request)
      }
    })
  )

export const layer: Layer.Layer<never, never, RpcServer | Node | Timers> = Layer.unwrap(
  Effect.map(Node, ({ id, nodeIds: [first] }) => (id === first ? leader : replicaOf(first)))
)
