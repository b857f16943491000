import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/5-log/other-authors/readReplicas.ts"
import { Kafka } from "../../../../src/protocol.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"

/** A leader with two records and a commit, and a replica that has received them. */
const start = Effect.gen(function* () {
  const cluster = yield* TestCluster.start(layer)
  const commit = (id: string, offset: number) => cluster.call(id, Kafka.commit_offsets, { offsets: { k: offset } })
  yield* Effect.forEach(["a", "b"], (msg) => cluster.call("n0", Kafka.send, { key: "k", msg }))
  yield* commit("n0", 0)
  yield* TestClock.adjust("200 millis")
  const shown = Effect.gen(function* () {
    const { msgs } = yield* cluster.call("n1", Kafka.poll, { offsets: { k: 0 } })
    const { offsets } = yield* cluster.call("n1", Kafka.list_committed_offsets, { keys: ["k"] })
    return { records: msgs["k"]?.map(([, record]) => record), committed: offsets["k"] }
  })
  return { cluster, commit, shown }
})

describe("a read replica", () => {
  it.effect("answers polls and lists from its stale copy while it is cut off, and then catches up", () =>
    Effect.gen(function* () {
      const { cluster, commit, shown } = yield* start
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "c" })
      yield* commit("n0", 2)
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* shown, { records: ["a", "b"], committed: 0 })
      yield* cluster.heal
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* shown, { records: ["a", "b", "c"], committed: 2 })
    })
  )

  it.effect("lists a commit that it has forwarded, before the leader sends it", () =>
    Effect.gen(function* () {
      const { cluster, commit, shown } = yield* start
      yield* cluster.lose(({ body }) => body.type === "update")
      yield* commit("n1", 1)
      assert.strictEqual((yield* shown).committed, 1)
    })
  )

  it.effect("applies a repeated update once", () =>
    Effect.gen(function* () {
      const { cluster, shown } = yield* start
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "c" })
      yield* cluster.lose(({ body }) => body.type === "update_ok")
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual((yield* shown).records, ["a", "b", "c"])
    })
  )

  it.effect("gets everything again after a restart", () =>
    Effect.gen(function* () {
      const { cluster, shown } = yield* start
      yield* cluster.restart("n1")
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* shown, { records: ["a", "b"], committed: 0 })
    })
  )
})
