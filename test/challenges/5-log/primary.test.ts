import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as primary from "../../../src/challenges/5-log/published/primary.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { LinKv } from "../../../src/services/Kv.ts"
import * as TestCluster from "../../services/TestCluster.ts"

describe("the primary", () => {
  it.effect("starts a log again if the store returns from a backup without it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(primary.layer(LinKv), { nodes: 1 })
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "lost" })
      cluster.stores["lin-kv"].values.clear()
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key: "k", msg: "new" }), { offset: 0 })
    })
  )
})
