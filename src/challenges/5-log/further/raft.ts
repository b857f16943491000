/**
 * Logs over Raft: one replicated log of commands decides the order of all records.
 *
 * Why it is correct: a record gets its offset when its command is applied, after all earlier ones, so the offset is the
 * same at every node. It is acknowledged then, when a majority has the command. Committed offsets are commands too.
 * Polls are answered from a node's own copy, which is a prefix of every log and contains everything that this node has
 * acknowledged.
 *
 * Cost with n nodes: 2 (n − 1) messages for each record, and up to two more if its node is not the leader. Polls are
 * free.
 *
 * Not guaranteed: a reply to a send without a majority, so two nodes have to reach each other. A poll may miss a record
 * that another node has just acknowledged. A node survives a crash only with `Durability` `synced`.
 */
import { Effect, Schema } from "effect"
import { isList, Json } from "../../../protocol/Json.ts"
import { Kafka, Offset, Offsets } from "../../../protocol/WorkloadCalls.ts"
import * as Raft from "../../../services/raft/Raft.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Logs from "../Logs.ts"

export const layer: NodeLayer = Kafka.toLayer(
  Effect.gen(function* () {
    let logs = Logs.make()
    const raft = yield* Raft.make({
      name: "log",
      command: Logs.Change,
      apply: (change) => {
        if (isList(change)) {
          return logs.append(...change)
        }
        logs.commit(change)
        return 0
      },
      element: Element,
      take: () => [...logs.records(), ...logs.commits()],
      restore: (elements) => {
        logs = Logs.make()
        for (const element of elements) {
          if (isList(element)) {
            logs.put(...element)
          } else {
            logs.commit(element)
          }
        }
      }
    })
    return {
      send: ({ key, msg }) => Effect.map(raft.submit([key, msg]), (offset) => ({ offset })),
      poll: ({ offsets }) => Effect.sync(() => ({ msgs: logs.poll(Object.entries(offsets)) })),
      commit_offsets: ({ offsets }) => Effect.as(raft.submit(offsets), {}),
      list_committed_offsets: ({ keys }) => Effect.sync(() => ({ offsets: logs.committed(keys) }))
    }
  })
)

/** A record with its key and offset, or committed offsets. */
const Element = Schema.Union([Schema.Tuple([Schema.String, Offset, Json]), Offsets])
