import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"
import { flushes, isWhole } from "../../support/services/replication/everyReplication.ts"

describe("Replication", () => {
  it.effect("sends the counts that all nodes share to each peer at most once in two seconds", () =>
    Cluster.run({ size: 4, topology: Topology.star, flush: Flush.after("100 millis") }, (cluster) =>
      Effect.gen(function* () {
        for (let item = 0; item < 200; item++) {
          yield* cluster.append(item % 4, item)
          yield* Effect.sleep("50 millis")
        }
        const told = new Map<string, number>()
        for (const { event, message, timeNanos } of cluster.journal) {
          if (event !== "send" || message.body["stable"] === undefined) {
            continue
          }
          const way = `${message.src} ${message.dest}`
          assert.isAtLeast(timeNanos - (told.get(way) ?? -2e9), 2e9)
          told.set(way, timeNanos)
        }
        assert.includeMembers([...told.keys()], ["n0 n1", "n0 n2", "n0 n3"])
      })
    )
  )

  it.effect("is only delayed by clock skew", () =>
    Cluster.run(
      {
        size: 4,
        topology: Topology.star,
        flush: flushes["grid"]!,
        skewMillis: (node) => Number(node.slice(1)) * -777_777
      },
      (cluster) =>
        Effect.gen(function* () {
          for (const node of [0, 1, 2, 3]) {
            yield* cluster.append(node, node)
          }
          yield* Effect.sleep("900 millis")
          isWhole(cluster, [[0], [1], [2], [3]])
        })
    )
  )

  it.effect("catches up at once after a pause of ten seconds", () =>
    Cluster.run({ size: 5 }, (cluster) =>
      Effect.gen(function* () {
        const { nodes, replicas } = cluster
        yield* nodes[2]!.pause
        for (let item = 0; item < 100; item++) {
          yield* cluster.append(0, item)
          yield* Effect.sleep("100 millis")
        }
        yield* nodes[2]!.resume
        yield* Effect.sleep("1 second")
        assert.lengthOf(replicas[2]!.delivered, 100)
      })
    )
  )
})
