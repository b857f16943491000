import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { TestClock } from "effect/testing"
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

  it.effect("passes additions on while its start waits for the store", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer("grow-only"), { nodes: 3 })
      yield* cluster.cut("n0", "n2")
      yield* cluster.cut("n1", "seq-kv")
      assert.isTrue(Option.isNone(yield* Effect.timeoutOption(cluster.restart("n1"), "1 second")))
      yield* cluster.call("n0", Counter.add, { delta: 3 })
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(yield* cluster.call("n2", Counter.read, {}), { value: 3 })
    })
  )
})
