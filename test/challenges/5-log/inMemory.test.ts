import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/5-log/inMemory.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const start = TestCluster.start(layer, { nodes: 1, durability: "synced" })

describe("logs on a single node with a disk", () => {
  it.effect("keep acknowledged records and commits in a crash, and continue with the next offset", () =>
    Effect.gen(function* () {
      const cluster = yield* start
      yield* cluster.ask("n0", `{"type":"send","key":"k","msg":1e16}`)
      yield* cluster.call("n0", Kafka.commit_offsets, { offsets: { k: 0 } })
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key: "k", msg: 7 }), { offset: 1 })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.poll, { offsets: { k: 0 } }), {
        msgs: {
          k: [
            [0, 1e16],
            [1, 7]
          ]
        }
      })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.list_committed_offsets, { keys: ["k"] }), {
        offsets: { k: 0 }
      })
    })
  )

  it.effect("have a journal that follows their state, however many commits there were", () =>
    Effect.gen(function* () {
      const cluster = yield* start
      const commitThousand = Effect.fnUntraced(function* (round: number) {
        const commits = Array.makeBy(1_000, (index) => ({ offsets: { k: 1_000 * round + index } }))
        yield* withTime(
          Effect.forEach(commits, (commit) => cluster.node("n0").call(Kafka.commit_offsets, commit), {
            concurrency: 100
          })
        )
        yield* TestClock.adjust("10 millis")
        return cluster.disk("n0").size()
      })
      yield* Effect.forEach(["a", "b"], (msg) => cluster.call("n0", Kafka.send, { key: "k", msg }))
      const sizes = yield* Effect.forEach([1, 2, 3], commitThousand)
      // A commit takes 11 bytes, as `{"k":1234},`, and the journal is compacted after about 1,000 of them.
      assert.isBelow(Math.max(...sizes), 1_500 * 11)

      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.poll, { offsets: { k: 0 } }), {
        msgs: {
          k: [
            [0, "a"],
            [1, "b"]
          ]
        }
      })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.list_committed_offsets, { keys: ["k"] }), {
        offsets: { k: 3_999 }
      })
    })
  )
})
