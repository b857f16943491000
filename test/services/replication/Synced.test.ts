import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Flush from "../../../src/services/replication/Flush.ts"
import * as Cluster from "../../support/services/replication/Cluster.ts"

const itemsOf = (replica: Cluster.Replica) => replica.delivered.map(([, item]) => item).toSorted((a, b) => a - b)

const crashAll = ({ crash, replicas, restart }: Cluster.Cluster) =>
  Effect.gen(function* () {
    yield* Effect.forEach(replicas.keys(), crash)
    yield* Effect.sleep("1 second")
    yield* Effect.forEach(replicas.keys(), restart)
  })

describe("a replica whose items are synced", () => {
  it.effect("keeps all acknowledged items through repeated crashes of all nodes", () =>
    Cluster.run({ size: 3, durability: "synced", flush: Flush.after("1 second") }, (cluster) =>
      Effect.gen(function* () {
        const acknowledged: Array<number> = []
        for (let life = 0; life < 4; life++) {
          for (let item = 0; item < 20; item++) {
            const number = 100 * life + item
            yield* cluster.append(item % 3, number)
            acknowledged.push(number)
            yield* Effect.sleep("30 millis")
          }
          yield* crashAll(cluster)
        }
        yield* Effect.sleep("5 seconds")
        for (const replica of cluster.replicas) {
          assert.deepStrictEqual(itemsOf(replica), acknowledged)
        }
      })
    )
  )

  it.effect("sends its peers the items that it had not replicated before it crashed", () =>
    Cluster.run({ size: 3, durability: "synced", flush: Flush.after("1 minute") }, (cluster) =>
      Effect.gen(function* () {
        yield* cluster.append(0, 7)
        yield* cluster.crash(0)
        yield* cluster.restart(0)
        yield* Effect.sleep("5 seconds")
        for (const replica of cluster.replicas) {
          assert.deepStrictEqual(itemsOf(replica), [7])
        }
      })
    )
  )

  it.effect("recovers from a checkpoint without duplicates after thousands of items", () =>
    Cluster.run({ size: 2, durability: "synced" }, (cluster) =>
      Effect.gen(function* () {
        const all = Array.from({ length: 1_500 }, (_, item) => item)
        yield* Effect.forEach(all, (item) => cluster.append(item % 2, item), { concurrency: 50 })
        for (let life = 0; life < 3; life++) {
          yield* crashAll(cluster)
        }
        yield* Effect.sleep("5 seconds")
        for (const replica of cluster.replicas) {
          assert.deepStrictEqual(itemsOf(replica), all)
        }
      })
    )
  )
})
