import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Logger, Scheduler } from "effect"
import { TestClock } from "effect/testing"
import { linKv } from "../../../src/challenges/lin-kv/challenge.ts"
import { KeyValue } from "../../../src/protocol/Services.ts"
import { storedLog } from "../../support/services/raft/storedLog.ts"
import { isError } from "../../support/services/replies.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

const start = (strategy: string, options?: TestCluster.Options) =>
  TestCluster.start(linKv.strategies[strategy]!.layer, { nodes: 3, durability: "synced", ...options })

const nested = (levels: number) => "[".repeat(levels) + "]".repeat(levels)

describe.each(Object.keys(linKv.strategies))("a linearizable store: %s", (strategy) => {
  it.effect("applies a compare-and-set only to the expected value, and creates a key only on request", () =>
    Effect.gen(function* () {
      const cluster = yield* start(strategy)
      const cas = (from: unknown, to: unknown, more = {}) =>
        cluster.ask("n1", { type: "cas", key: "a", from, to, ...more })
      isError(yield* cas(1, 2), 20, "does not exist")
      isError(yield* cluster.ask("n2", { type: "read", key: "a" }), 20, "does not exist")
      assert.strictEqual((yield* cas(1, null, { create_if_not_exists: true })).type, "cas_ok")
      isError(yield* cas(1, 3, { create_if_not_exists: true }), 22, "")
      assert.strictEqual((yield* cas(null, [4])).type, "cas_ok")
      isError(yield* cas("[4]", 5), 22, "")
      assert.deepStrictEqual(yield* cluster.call("n2", KeyValue.read, { key: "a" }), { value: [4] })
    })
  )

  it.effect("accepts a value of 1,000 levels, refuses deeper ones, and goes on", () =>
    Effect.gen(function* () {
      const cluster = yield* start(strategy)
      const write = (levels: number) => cluster.ask("n0", `{"type":"write","key":"a","value":${nested(levels)}}`)
      assert.strictEqual((yield* write(1_000)).type, "write_ok")
      isError(yield* write(1_001), 12, "levels")
      isError(yield* write(2_000), 12, "levels")
      assert.strictEqual((yield* write(1)).type, "write_ok")
    })
  )
})

describe.each(["raft", "leases"])("a store over Raft: %s", (strategy) => {
  it.effect("keeps every acknowledged write while messages are lost and all nodes restart", () =>
    Effect.gen(function* () {
      const cluster = yield* start(strategy, { latency: "5 millis" })
      let count = 0
      yield* cluster.lose(() => ++count % 5 === 0)

      yield* cluster.call("n0", KeyValue.write, { key: "a", value: 0 })
      for (const to of Array.range(1, 6)) {
        yield* cluster.call(`n${to % 3}`, KeyValue.cas, { key: "a", from: to - 1, to })
      }
      yield* Effect.forEach(cluster.nodeIds, cluster.crash)
      yield* Effect.forEach(cluster.nodeIds, (id) => cluster.restart(id))

      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* cluster.call(id, KeyValue.read, { key: "a" }), { value: 6 })
      }
    })
  )

  it.effect("serves the majority within two seconds, and shows no stale value at the isolated leader", () =>
    Effect.gen(function* () {
      const cluster = yield* start(strategy)
      yield* cluster.call("n0", KeyValue.write, { key: "a", value: 1 })
      // The first node begins as the leader.
      yield* cluster.isolate("n0")
      yield* withTime(cluster.node("n1").call(KeyValue.write, { key: "a", value: 2 }), "2 seconds")
      isError(yield* cluster.ask("n0", { type: "read", key: "a" }), 11, "no leader")
      yield* cluster.heal
      assert.deepStrictEqual(yield* cluster.call("n0", KeyValue.read, { key: "a" }), { value: 2 })
    })
  )

  it.effect("reads at the leader without messages only if it has leases", () =>
    Effect.gen(function* () {
      const cluster = yield* start(strategy)
      yield* cluster.call("n0", KeyValue.write, { key: "a", value: 1 })
      const before = cluster.sent.length
      yield* cluster.call("n0", KeyValue.read, { key: "a" })
      assert.strictEqual(cluster.sent.length - before, strategy === "leases" ? 0 : 4)
    })
  )
})

describe("a store over Raft", () => {
  it.effect.each([
    ["1e16", "10000000000000000"],
    [`{"a":1,"b":2}`, `{"b":2,"a":1}`]
  ] as const)("takes %s for the same key and value at every node, also after a restart", ([written, read]) =>
    Effect.gen(function* () {
      const cluster = yield* start("raft")
      yield* cluster.ask("n0", `{"type":"write","key":${written},"value":${written}}`)
      yield* cluster.restart("n1")
      assert.strictEqual(
        (yield* cluster.ask("n1", `{"type":"cas","key":${read},"from":${read},"to":7}`)).type,
        "cas_ok"
      )
      for (const id of cluster.nodeIds) {
        assert.deepInclude(yield* cluster.ask(id, `{"type":"read","key":${written}}`), { value: 7 })
      }
    })
  )

  it.effect("answers a burst of more requests than may wait, if it is alone and has no disk", () =>
    Effect.gen(function* () {
      const node = yield* TestNode.start(linKv.strategies["raft"]!.layer, { settings: Logger.layer([]) })
      const write = (msg_id: number) => node.deliver("c2", "n1", { type: "write", msg_id, key: 1, value: 2 })
      yield* Effect.forEach(Array.range(0, defaultLimits.raftWaiters), write).pipe(
        Effect.provideService(Scheduler.PreventSchedulerYield, true)
      )
      yield* TestClock.adjust(0)
      assert.lengthOf(
        node.sent.filter(({ body }) => body.type === "write_ok"),
        defaultLimits.raftWaiters + 1
      )
    })
  )

  it.effect("answers a burst of more reads than may wait, if it holds a lease", () =>
    Effect.gen(function* () {
      const cluster = yield* start("leases")
      yield* cluster.call("n0", KeyValue.write, { key: 1, value: 2 })
      const node = cluster.node("n0")
      const count = defaultLimits.raftWaiters * 1.5
      const read = (msg_id: number) => node.deliver("c2", "n0", { type: "read", msg_id, key: 1 })
      yield* Effect.forEach(Array.range(1, count), read).pipe(
        Effect.provideService(Scheduler.PreventSchedulerYield, true)
      )
      yield* withTime(node.call(KeyValue.read, { key: 1 }))
      assert.strictEqual(node.sent.filter(({ body }) => body.type === "read_ok").length, count + 1)
    })
  )

  it.effect("recovers all keys from its snapshot", () =>
    Effect.gen(function* () {
      const cluster = yield* start("raft", { nodes: 1 })
      const write = (value: number) => cluster.node("n0").call(KeyValue.write, { key: Math.min(value, 3), value })
      yield* withTime(Effect.forEach(Array.range(1, 1_001), write, { concurrency: "unbounded" }))
      yield* cluster.restart("n0")
      const values = yield* Effect.forEach([1, 2, 3], (key) => cluster.call("n0", KeyValue.read, { key }))
      assert.deepStrictEqual(values, [{ value: 1 }, { value: 2 }, { value: 1_001 }])
      assert.include(cluster.disk("n0").read("lin-kv.log"), "[1,1]")
    })
  )

  it.effect("opens a released data folder with 1e16 and with a key and a value of 1,999 levels", () =>
    Effect.gen(function* () {
      const cluster = yield* start("raft", { nodes: 1 })
      const entries = [nested(1_999), "10000000000000000"].map(
        (json, number) =>
          `{"term":1,"command":{"key":${json},"value":${json}},` +
          `"request":{"node":0,"incarnation":5,"number":${number},"floor":0}}`
      )
      yield* cluster.crash("n0")
      cluster.disk("n0").write("lin-kv.log", storedLog(`{"term":1,"vote":"n0"}`, `{"first":1,"entries":[${entries}]}`))
      yield* cluster.restart("n0")
      assert.deepInclude(yield* cluster.ask("n0", `{"type":"read","key":1e16}`), { value: 1e16 })
    })
  )
})
