import { Effect } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../services/TestCluster.ts"

/** Starts broadcast nodes, and tells them that their topology is a line: n0 - n1 - n2 and so on. */
export const startInLine = Effect.fnUntraced(function* (...setting: Parameters<typeof TestCluster.start>) {
  const cluster = yield* TestCluster.start(...setting)
  const ids = cluster.nodeIds.map((id) => NodeId.make(id))
  const topology = Object.fromEntries(ids.map((id, at) => [id, ids.filter((_, other) => Math.abs(other - at) === 1)]))
  yield* Effect.forEach(ids, (id) => cluster.call(id, Broadcast.topology, { topology }))
  return cluster
})

export const read = (cluster: TestCluster.TestCluster, id: string) =>
  Effect.map(cluster.call(id, Broadcast.read, {}), ({ messages }) => [...messages])
