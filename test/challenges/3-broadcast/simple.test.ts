import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/3-broadcast/simple.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { withLimits } from "../../support/services/load.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { read } from "../../support/challenges/3-broadcast/line.ts"

const batches = ({ sent }: TestCluster.TestCluster) =>
  sent.filter(({ body }) => body.type === "share").map(({ body, dest, src }) => [src, dest, body["values"]])

describe("simple broadcast", () => {
  it.effect("sends a value once, and not back to its sender", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { latency: "10 millis" })
      yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
      yield* TestClock.adjust("2 seconds")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(batches(cluster), [["n0", "n1", [7]]])
    })
  )

  it.effect("sends the oldest values first if they need several batches, so new values starve none", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { settings: withLimits({ messageCharacters: 40 }) })
      const values = Array.makeBy(12, (index) => `value ${index}`)
      yield* Effect.forEach(values, (message) => cluster.call("n0", Broadcast.broadcast, { message }))
      yield* Effect.replicateEffect(TestClock.adjust("500 millis"), 6)
      assert.isAbove(batches(cluster).length, 2)
      assert.deepStrictEqual(
        batches(cluster).flatMap(([, , batch]) => batch),
        values
      )
    })
  )

  it.effect("relays a value around a cut link", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3 })
      yield* cluster.cut("n0", "n2")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* read(cluster, "n2"), [7])
    })
  )

  it.effect("keeps a value that arrives while an earlier batch waits for its acknowledgement", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* TestClock.adjust("1 second")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 2 })
      yield* cluster.heal
      yield* TestClock.adjust("2 seconds")
      assert.sameMembers(yield* read(cluster, "n1"), [1, 2])
    })
  )

  it.effect("splits values that do not fit into one message", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      for (const letter of ["a", "b"]) {
        yield* cluster.call("n0", Broadcast.broadcast, { message: letter.repeat(1_500_000) })
      }
      yield* TestClock.adjust("2 seconds")
      assert.isTrue(batches(cluster).every(([, , values]) => (values as ReadonlyArray<unknown>).length === 1))
      assert.lengthOf(yield* read(cluster, "n1"), 2)
    })
  )
})
