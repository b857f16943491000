import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/g-set/replicated.ts"
import { GrowOnlySet } from "../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

describe("the grow-only set", () => {
  it.effect("is the union of all additions at every node, after a partition and a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3, latency: "10 millis" })
      const read = (id: string) => Effect.map(cluster.call(id, GrowOnlySet.read, {}), ({ value }) => [...value])

      // Both sides of a partition stay available.
      yield* cluster.isolate("n0")
      yield* cluster.call("n0", GrowOnlySet.add, { element: "left" })
      yield* cluster.call("n0", GrowOnlySet.add, { element: { a: 1, b: 2 } })
      yield* cluster.call("n1", GrowOnlySet.add, { element: "right" })
      yield* cluster.call("n1", GrowOnlySet.add, { element: { b: 2, a: 1 } })
      yield* TestClock.adjust("1 second")
      assert.sameDeepMembers(yield* read("n0"), ["left", { a: 1, b: 2 }])
      assert.sameDeepMembers(yield* read("n2"), ["right", { a: 1, b: 2 }])

      // n1 loses its memory, and gets its own elements back from n2.
      yield* cluster.restart("n1")
      yield* cluster.heal
      yield* TestClock.adjust("15 seconds")
      for (const id of cluster.nodeIds) {
        assert.sameDeepMembers(yield* read(id), ["left", "right", { a: 1, b: 2 }])
      }
    })
  )

  it.effect("acknowledges an element only once it is durable", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "replicated" })
      yield* cluster.isolate("n0")
      assert.strictEqual((yield* Effect.flip(cluster.call("n0", GrowOnlySet.add, { element: 1 })))._tag, "Timeout")
    })
  )
})
