import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as sharedCas from "../../../src/challenges/4-counter/published/sharedCas.ts"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../services/TestCluster.ts"

describe("a counter in one shared key", () => {
  it.effect("fails indefinitely if the store refuses an addition that the nodes have counted", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharedCas.layer("grow-only"))
      cluster.stores["seq-kv"].values.clear()
      const error = yield* Effect.flip(cluster.call("n0", Counter.add, { delta: 1 }))
      assert.isFalse(error.definite)
    })
  )
})
