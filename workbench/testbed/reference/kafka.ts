/** Append-only logs on the first node. All other nodes forward their requests to it. */
import { Effect, Layer, Schema } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import type { Reply, Request } from "../../../src/protocol/Rpc.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"

/** The operations that clients request from a node. */
export interface Broker {
  send(request: Request<typeof Kafka.send>): Effect.Effect<Reply<typeof Kafka.send>, RpcError>
  poll(request: Request<typeof Kafka.poll>): Effect.Effect<Reply<typeof Kafka.poll>, RpcError>
  commit(request: Request<typeof Kafka.commit_offsets>): Effect.Effect<{}, RpcError>
  committed(
    request: Request<typeof Kafka.list_committed_offsets>
  ): Effect.Effect<Reply<typeof Kafka.list_committed_offsets>, RpcError>
}

/** A correct node, unless `alter` adds a bug to the first node, or `alterOthers` to the forwarding nodes. */
export const make = (
  alter: (broker: Broker, logs: Logs) => Broker = (broker) => broker,
  alterOthers: (broker: Broker) => Broker = (broker) => broker
): NodeLayer =>
  Layer.unwrap(
    Effect.gen(function* () {
      const node = yield* Node
      const first = node.nodeIds[0]
      const logs: Logs = new Map()
      const broker: Broker =
        node.id === first
          ? alter(inMemory(logs), logs)
          : alterOthers({
              send: (request) => node.call(Kafka.send, first, request),
              poll: (request) => node.call(Kafka.poll, first, request),
              commit: (request) => node.call(Kafka.commit_offsets, first, request),
              committed: (request) => node.call(Kafka.list_committed_offsets, first, request)
            })
      return Layer.mergeAll(
        Node.serve(Kafka.send, broker.send),
        Node.serve(Kafka.poll, broker.poll),
        Node.serve(Kafka.commit_offsets, broker.commit),
        Node.serve(Kafka.list_committed_offsets, broker.committed)
      )
    })
  )

export const layer = make()

/** The records of each log; a record's offset is its place. */
export type Logs = Map<string, Array<Schema.Json>>

/** Appends a record to a log and returns its offset. */
const append = (logs: Logs, key: string, record: Schema.Json): number => {
  const log = logs.get(key) ?? []
  logs.set(key, log)
  return log.push(record) - 1
}

/** The most records of a log that one poll returns. */
const batch = 5

const inMemory = (logs: Logs): Broker => {
  const committed = new Map<string, number>()
  return {
    send: ({ key, msg }) => Effect.sync(() => ({ offset: append(logs, key, msg) })),
    poll: ({ offsets }) =>
      Effect.sync(() => ({
        msgs: Object.fromEntries(
          Object.entries(offsets).map(([key, from]) => {
            const records = (logs.get(key) ?? []).slice(from, from + batch)
            return [key, records.map((record, index) => [from + index, record] as const)]
          })
        )
      })),
    commit: ({ offsets }) =>
      Effect.sync(() => {
        for (const [key, offset] of Object.entries(offsets)) {
          committed.set(key, Math.max(committed.get(key) ?? 0, offset))
        }
        return {}
      }),
    committed: ({ keys }) =>
      Effect.sync(() => ({
        offsets: Object.fromEntries(
          keys.flatMap((key) => (committed.has(key) ? [[key, committed.get(key)!] as const] : []))
        )
      }))
  }
}
