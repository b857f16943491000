import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/5-log/leaderless.ts"
import { faults, reusesPositions } from "../../../src/challenges/Guarantees.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { isError } from "../../support/services/replies.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** Sends a record, and returns it as a poll should. */
const send = (cluster: TestCluster.TestCluster, id: string, msg: string) =>
  Effect.map(cluster.call(id, Kafka.send, { key: "k", msg }), ({ offset }) => [offset, msg] as const)

const poll = (cluster: TestCluster.TestCluster, id: string, from = 0) =>
  Effect.map(cluster.call(id, Kafka.poll, { offsets: { k: from } }), ({ msgs }) => msgs["k"] ?? [])

const byOffset = <A extends readonly [number, string]>(records: ReadonlyArray<A>) =>
  records.toSorted(([a], [b]) => a - b)

describe("leaderless logs", () => {
  it.effect.each([1970, 2026])("show the same records at all nodes after a partition and a restart, in %i", (year) =>
    Effect.gen(function* () {
      yield* TestClock.setTime(Date.UTC(year, 0))
      const cluster = yield* TestCluster.start(layer, { nodes: 3, latency: "5 millis" })
      const first = yield* send(cluster, "n1", "first")
      yield* TestClock.adjust("1 second")

      // Both sides of the partition accept sends. No poll returns these records yet, since earlier ones may be missing.
      yield* cluster.isolate("n0")
      const minority = yield* send(cluster, "n0", "minority")
      const majority = [yield* send(cluster, "n1", "one"), yield* send(cluster, "n2", "two")]
      yield* cluster.call("n2", Kafka.commit_offsets, { offsets: { k: first[0] } })
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* poll(cluster, "n2"), [first])

      yield* cluster.heal
      yield* TestClock.adjust("10 seconds")
      yield* cluster.restart("n1")
      const last = yield* send(cluster, "n1", "last")
      yield* TestClock.adjust("2 seconds")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* poll(cluster, id), [first, ...byOffset([minority, ...majority]), last])
        const { offsets } = yield* cluster.call(id, Kafka.list_committed_offsets, { keys: ["k"] })
        assert.deepStrictEqual(offsets, { k: first[0] })
      }
    })
  )

  it.effect(
    "start without a node, and declare that its late first start can let a restarted node reuse an offset",
    () =>
      Effect.gen(function* () {
        const cluster = yield* TestCluster.start(layer, { nodes: 3, late: ["n2"] })
        const [offset] = yield* send(cluster, "n0", "before")
        yield* TestClock.adjust("1 second")
        // Without n1, neither n0 nor n2 can tell this from the first start of the cluster above.
        yield* cluster.isolate("n1")
        yield* cluster.restart("n0")
        yield* cluster.restart("n2")
        assert.deepStrictEqual(yield* send(cluster, "n0", "after"), [offset, "after"])
        assert.match(reusesPositions.faults.map((fault) => faults[fault]).join(), /first start/)
      })
  )

  it.effect("show a record at all nodes after two flushes", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3 })
      yield* TestClock.adjust("1 second")
      const records = [yield* send(cluster, "n2", "a"), yield* send(cluster, "n2", "b")]
      yield* TestClock.adjust("110 millis")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* poll(cluster, id), records)
      }
    })
  )

  it.effect("keep unsent records through a crash of all nodes if they are synced", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "synced" })
      yield* cluster.cut("n0", "n1")
      const before = yield* send(cluster, "n0", "before")
      yield* cluster.crash("n1")
      yield* cluster.restart("n0")
      const after = yield* send(cluster, "n0", "after")
      yield* cluster.heal
      yield* cluster.restart("n1")
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* poll(cluster, "n1"), [before, after])
    })
  )
})

describe("a leaderless node that restarts without a disk", () => {
  it.effect("refuses sends and lists until it has reached its peers", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.cut("n0", "n1")
      yield* cluster.restart("n0")
      isError(yield* cluster.ask("n0", { type: "send", key: "k", msg: 1 }), 11, "just started")
      isError(yield* cluster.ask("n0", { type: "list_committed_offsets", keys: [] }), 11, "just started")
    })
  )

  it.effect("does not reuse the offsets of a burst of records that it has lost", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* TestClock.adjust("100 millis")
      yield* cluster.cut("n0", "n1")
      // A hundred milliseconds allow 400 records, so the others have to wait.
      const burst = Array.makeBy(700, (msg) => cluster.node("n0").call(Kafka.send, { key: "k", msg }))
      const lost = yield* withTime(Effect.all(burst, { concurrency: "unbounded" }))
      yield* cluster.crash("n0")
      yield* cluster.heal
      yield* cluster.restart("n0")
      const [offset] = yield* send(cluster, "n0", "next")
      assert.isAbove(offset, Math.max(...lost.map(({ offset }) => offset)))
    })
  )
})

describe("the rate of a leaderless node", () => {
  /** How many of 200 concurrent sends are acknowledged while the clock stands at 50 ms. */
  const acceptedAtOnce = Effect.fnUntraced(function* (options: TestCluster.Options) {
    const cluster = yield* TestCluster.start(layer, options)
    yield* TestClock.setTime(50)
    const sends = yield* Effect.forEach(Array.range(1, 200), (msg) =>
      Effect.forkChild(cluster.node("n0").call(Kafka.send, { key: "k", msg }))
    )
    yield* TestClock.adjust(0)
    return sends.filter((fiber) => fiber.pollUnsafe()?._tag === "Success").length
  })

  it.effect("is four records for each millisecond after the first ten, and the next record waits", () =>
    Effect.map(acceptedAtOnce({}), (count) => assert.strictEqual(count, 1 + 4 * (50 - 10)))
  )

  it.effect.each([{ nodes: 1 }, { durability: "synced" }] as const)("is not limited with %j", (options) =>
    Effect.map(acceptedAtOnce(options), (count) => assert.strictEqual(count, 200))
  )
})
