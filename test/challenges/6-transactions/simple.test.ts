import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/6-transactions/simple.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { read, write } from "../../support/challenges/6-transactions/transact.ts"

describe("simple transactions", () => {
  it.effect("agree on one of two concurrent transactions after a partition", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.cut("n0", "n1")
      yield* write(cluster, "n0", { x: 0, y: 0, z: 0 })
      yield* write(cluster, "n1", { x: 1, y: 1 })
      yield* TestClock.adjust("5 seconds")
      yield* cluster.heal
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* read(cluster, "n0", "x", "y", "z"), [1, 1, 0])
      assert.deepStrictEqual(yield* read(cluster, "n1", "x", "y", "z"), [1, 1, 0])
    })
  )

  it.effect("overwrite a value of a node that has written more often", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* Effect.forEach([1, 2, 3], (x) => write(cluster, "n1", { x }))
      yield* TestClock.adjust("1 second")
      yield* write(cluster, "n0", { x: 4 })
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* read(cluster, "n1", "x"), [4])
    })
  )

  it.effect("keep one value of each key for a peer that is cut off", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.cut("n0", "n1")
      yield* write(cluster, "n0", { y: 0 })
      yield* TestClock.adjust("1 second")
      yield* Effect.forEach([1, 2, 3], (x) => write(cluster, "n0", { x }))
      yield* cluster.heal
      yield* TestClock.adjust("2 seconds")
      const last = cluster.sent.findLast(({ body }) => body.type === "merge")!
      assert.deepStrictEqual(last.body["registers"], [["x", 3, [4, 0]]])
      assert.deepStrictEqual(yield* read(cluster, "n1", "x", "y"), [3, 0])
    })
  )
})
