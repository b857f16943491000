import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { sweep } from "../../support/sweep.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"
import { topologies } from "../../support/services/replication/everyReplication.ts"

describe("Replication", () => {
  for (const [name, items, quiet] of [
    ["direct", 200, "0 seconds"],
    ["direct", 200, "20 seconds"],
    ["direct", 1, "1 second"],
    ["star", 200, "3 seconds"],
    ["hubs", 200, "3 seconds"],
    ["tree", 200, "8 seconds"]
  ] as const) {
    it.effect(
      `delivers ${items} items everywhere within 5 s at a loss of one third, ${quiet} after the last item: ${name}`,
      () =>
        Effect.forEach(
          sweep(10),
          (seed) =>
            Cluster.run({ size: 25, seed, topology: topologies[name]!, latency: 100 }, (cluster) =>
              Effect.gen(function* () {
                yield* Effect.sleep("1 second")
                yield* cluster.faults({ loss: 0.3 })
                for (let item = 0; item < items; item++) {
                  yield* cluster.append(item % 25, item)
                  yield* Effect.sleep("20 millis")
                }
                yield* Effect.sleep(quiet)
                yield* cluster.faults({})
                yield* Effect.sleep("5 seconds")
                for (const [node, { delivered }] of cluster.replicas.entries()) {
                  const own = Math.ceil((items - node) / 25)
                  assert.lengthOf(delivered, items - Math.max(0, own), `n${node}, seed ${seed}`)
                }
              })
            ),
          { discard: true }
        )
    )
  }
})
