/**
 * The simplest log for several nodes: the first node keeps all logs, and the others forward every request to it.
 *
 * One node assigns all offsets, so no two records can get the same offset, and no reader can see a gap. A request is
 * forwarded only once, because a second copy would append its record again. If it is lost, the client gets a timeout.
 *
 * The default, `sharded`, divides the logs among the nodes, and stores them in `lin-kv`: a crash loses nothing that was
 * acknowledged, and a request that was sent twice appends its record once.
 */
import { Effect } from "effect"
import { Kafka } from "../../protocol/WorkloadCalls.ts"
import { Node } from "../../services/Node.ts"
import * as Logs from "./Logs.ts"

export const layer = Kafka.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const leader = node.nodeIds[0]
    if (node.id !== leader) {
      return {
        send: (request) => node.call(Kafka.send, leader, request),
        poll: (request) => node.call(Kafka.poll, leader, request),
        commit_offsets: (request) => node.call(Kafka.commit_offsets, leader, request),
        list_committed_offsets: (request) => node.call(Kafka.list_committed_offsets, leader, request)
      }
    }

    const logs = Logs.make()
    return {
      send: ({ key, msg }) => Effect.sync(() => ({ offset: logs.append(key, msg) })),
      poll: ({ offsets }) => Effect.sync(() => ({ msgs: logs.poll(Object.entries(offsets)) })),
      commit_offsets: ({ offsets }) =>
        Effect.sync(() => {
          logs.commit(offsets)
          return {}
        }),
      list_committed_offsets: ({ keys }) => Effect.sync(() => ({ offsets: logs.committed(keys) }))
    }
  })
)
