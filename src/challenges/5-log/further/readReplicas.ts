/**
 * One leader and read replicas: the first node appends all records, and every node answers polls from its own copy.
 *
 * The leader keeps all records in the order in which it appended them, across all logs. A replica fetches the records
 * after its last record, ten times a second. It always has a prefix of that order, so a poll never skips a record.
 */
import { Effect, Schedule, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import * as Rpc from "../../../protocol/Rpc.ts"
import { Kafka } from "../../../protocol/WorkloadCalls.ts"
import { Node } from "../../../services/Node.ts"
import { inMemory } from "../../../services/storage/Journal.ts"
import { Timers } from "../../../services/Timers.ts"
import * as Logs from "../Logs.ts"

const Appended = Schema.Tuple([Schema.String, Schema.Int, Json])

/** Fetches the records that follow the first `count`. */
const Fetch = Rpc.make("fetch", {
  request: { count: Schema.Int },
  reply: { records: Schema.Array(Appended) }
})

/** The maximum number of records in a reply. */
const batch = 1_000

/** When a replica fetches: after the last reply, and again while there is no reply. */
const schedule = Schedule.spaced("100 millis")

export const layer = Kafka.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const timers = yield* Timers
    const leader = node.nodeIds[0]
    const logs = Logs.make()
    const records: Array<typeof Appended.Type> = []
    const { poll, ...commits } = Logs.handlers(logs, inMemory)

    if (node.id !== leader) {
      const fetch = Effect.gen(function* () {
        const { records: next } = yield* node.call(Fetch, leader, { count: records.length }, { schedule })
        records.push(...next)
        next.forEach((record) => logs.put(...record))
      })
      yield* timers.recur("fetch records", schedule, fetch)
      return {
        poll,
        send: (request) => node.call(Kafka.send, leader, request),
        commit_offsets: (request) => node.call(Kafka.commit_offsets, leader, request),
        list_committed_offsets: (request) => node.call(Kafka.list_committed_offsets, leader, request)
      }
    }

    yield* node.handle(Fetch, ({ count }) => Effect.sync(() => ({ records: records.slice(count, count + batch) })))
    return {
      poll,
      ...commits,
      send: ({ key, msg }) =>
        Effect.sync(() => {
          const offset = logs.append(key, msg)
          records.push([key, offset, msg])
          return { offset }
        })
    }
  })
)
