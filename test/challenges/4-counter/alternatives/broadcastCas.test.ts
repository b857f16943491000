import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../../src/challenges/4-counter/alternatives/broadcastCas.ts"
import { Counter } from "../../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"

describe("a counter with a copy for each node in the store", () => {
  it.effect.each(["synced", "replicated"] as const)("does not decrease after a restart, with %s", (durability) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer("grow-only"), { durability, latency: "10 millis" })
      yield* cluster.call("n0", Counter.add, { delta: 7 })
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* cluster.call("n0", Counter.read, {}), { value: 7 })
    })
  )
})
