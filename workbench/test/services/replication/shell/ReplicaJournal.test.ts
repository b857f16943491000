import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Topology from "../../../../../src/services/replication/Topology.ts"
import * as Cluster from "../../../support/services/replication/Cluster.ts"

const itemsOf = (replica: Cluster.Replica) => replica.delivered.map(([, item]) => item).toSorted((a, b) => a - b)

const crashAll = ({ nodes }: Cluster.Cluster) =>
  Effect.gen(function* () {
    yield* Effect.forEach(nodes, (node) => node.crash)
    yield* Effect.sleep("1 second")
    yield* Effect.forEach(nodes, (node) => node.restart, { concurrency: "unbounded" })
  })

describe("a replica whose items are synced", () => {
  it.effect("leaves an append undecided while its disk fails, and stores it once when the disk recovers", () =>
    Cluster.run({ size: 2, durability: "synced", topology: Topology.neighbours(() => ({ targets: [] })) }, (cluster) =>
      Effect.gen(function* () {
        const { nodes, replicas } = cluster
        nodes[0]!.disk!.setFault("failing")
        assert.strictEqual((yield* Effect.flip(cluster.append(0, 1)))._tag, "Crash")
        nodes[0]!.disk!.setFault(undefined)
        yield* cluster.append(0, 2)
        yield* crashAll(cluster)
        yield* Effect.sleep("5 seconds")
        assert.deepStrictEqual(replicas.map(itemsOf), [
          [1, 2],
          [1, 2]
        ])
      })
    )
  )
})
