import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { challenge2 } from "../../../src/challenges/2-unique-ids/challenge.ts"
import { UniqueIds } from "../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** Asks each node for ten ids. */
const generate = (cluster: TestCluster.TestCluster) =>
  Effect.forEach(cluster.nodeIds, (id) => Effect.replicateEffect(cluster.call(id, UniqueIds.generate, {}), 10)).pipe(
    Effect.map((replies) => replies.flat().map(({ id }) => id))
  )

describe("a cluster that generates ids", () => {
  it.effect.each(["counter", "simple", "snowflake", "uuid"])(
    "repeats no id if all messages are lost and a node restarts: %s",
    (name) =>
      Effect.gen(function* () {
        yield* TestClock.setTime(Date.UTC(2026, 0))
        const cluster = yield* TestCluster.start(challenge2.strategies[name]!.layer, { nodes: 3 })
        yield* cluster.lose(() => true)
        const before = yield* generate(cluster)
        yield* cluster.restart("n1")
        const after = yield* generate(cluster)
        assert.strictEqual(new Set([...before, ...after]).size, 60)
      })
  )

  it.effect.each(["counter", "uuid"])("repeats no id if a node restarts at the same time of its clock: %s", (name) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(challenge2.strategies[name]!.layer, { nodes: 1 })
      const ids = []
      for (const _ of ["first", "second"]) {
        yield* TestClock.setTime(0)
        yield* cluster.restart("n0")
        ids.push(...(yield* generate(cluster)))
      }
      assert.strictEqual(new Set(ids).size, 20)
    })
  )
})
