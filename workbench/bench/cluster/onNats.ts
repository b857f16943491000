/** Three nodes of 5b as processes of the built program on a NATS server, and their client. */
import { Effect, FileSystem, Schedule } from "effect"
import { ChildProcess } from "effect/process"
import { ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { NatsServer } from "../../test/nats/NatsServer.ts"
import type { Target } from "./sends.ts"

/** Starts the nodes until the scope ends. */
export const onNats = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const { pids, url } = yield* NatsServer
  const name = ClusterName.make("bench")
  const args = ["cluster", "up", "5b", "--nodes", "3", "--cluster", name, "--transport", url]
  const up = yield* ChildProcess.make(process.execPath, ["dist/glomers.mjs", ...args], {
    stdout: "ignore",
    stderr: "ignore"
  })
  const client = yield* NatsNode.makeClient(name)
  const ids = ["n0", "n1", "n2"].map((id) => NodeId.make(id))
  yield* Effect.forEach(ids, (id) =>
    Effect.retry(client.call(Kafka.poll, id, { offsets: {} }), Schedule.spaced("100 millis"))
  )
  const nodes = (yield* fileSystem.readFileString(`/proc/${up.pid}/task/${up.pid}/children`)).trim().split(" ")
  return {
    send: (node, key, msg) => client.call(Kafka.send, ids[node]!, { key, msg }),
    pids: [process.pid, ...pids, ...nodes.map(Number)]
  } satisfies Target
})
