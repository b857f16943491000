/**
 * Logs over Raft: one replicated log of commands decides the order of all records.
 *
 * Why it is correct: a record gets its offset when its command is applied, after all earlier ones, so the offset is the
 * same at every node. It is acknowledged then, when a majority has the command. Committed offsets are commands too.
 * Polls are answered from a node's own replica, which is a prefix of every log and contains everything that this node
 * has acknowledged. After a restart, polls wait until a leader has brought the replica up to date.
 *
 * Cost with n nodes: 2 (n − 1) messages for each record, and up to two more if its node is not the leader. Polls are
 * free.
 *
 * Not guaranteed: a reply to a send without a majority, or to the first poll after a restart. So two nodes have
 * to reach each other. A poll may miss a record that another node has just acknowledged. A node survives a crash only
 * with `Durability` `synced`.
 */
import { Effect, type Layer } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../../index.ts"
import { Kafka } from "../../../protocol.ts"
import { Raft } from "../../../raft.ts"
import { isList } from "../../../internal.ts"
import * as Startup from "../../shared/Startup.ts"
import * as Topics from "../../shared/Topics.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = Kafka.toLayer(
  Effect.gen(function* () {
    const replica = yield* Raft.replicate({
      name: "log",
      initial: Topics.empty,
      command: Topics.Change,
      // The result is the offset of a record. A commit has no result.
      apply: (topics, change) => [
        isList(change) ? Topics.nextOffset(topics, change[0]) : 0,
        Topics.apply(topics, change)
      ],
      element: Topics.Element,
      snapshot: Topics.snapshot,
      restore: (elements) => elements.reduce(Topics.merge, Topics.empty)
    })
    const recovered = yield* Startup.begin(Effect.asVoid(replica.getLocal))
    return {
      ...Topics.reads(Effect.andThen(recovered, replica.getLocal)),
      send: ({ key, msg }) => Effect.map(replica.submit([key, msg]), (offset) => ({ offset })),
      commit_offsets: ({ offsets }) => Effect.as(replica.submit(offsets), {})
    }
  })
)
