import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../src/challenges/6-transactions/local.ts"
import { Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { read, write } from "../../support/challenges/6-transactions/transact.ts"

describe("transactions on a single node with a disk", () => {
  it.effect("keep a journal that follows the registers and not their history, and recover from it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1, durability: "synced" })
      const overwrite = Effect.forEach(
        Array.from({ length: 900 }, (_, index) => 1_000 + index),
        (value) => cluster.node("n0").call(Txn.txn, { txn: [["w", "often", value]] }),
        { concurrency: 100 }
      )
      yield* write(cluster, "n0", { once: 1 })
      yield* withTime(overwrite)
      const size = cluster.disk("n0").size()
      yield* withTime(Effect.repeat(overwrite, { times: 2 }))
      assert.isBelow(cluster.disk("n0").size(), 2 * size)

      yield* write(cluster, "n0", { often: "last" })
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read(cluster, "n0", "once", "often"), [1, "last"])
    })
  )
})
