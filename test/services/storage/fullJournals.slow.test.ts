/** A fold keeps its journal within `LogCapacity` by checkpoints, and refuses writes only if its state is too large. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Random, Schema } from "effect"
import { TestClock } from "effect/testing"
import { LogCapacity } from "../../../src/services/storage/LogCapacity.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"
import { type Entry, type Kind, layerOfTables, Registers } from "../../support/services/registers.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const capacity = 400_000

const clusters: ReadonlyArray<{ kind: Kind; nodes: number }> = [
  { kind: "local", nodes: 1 },
  { kind: "gossip", nodes: 3 },
  { kind: "raft", nodes: 1 },
  { kind: "raft", nodes: 3 }
]

/** Values that need about this many bytes of the capacity. */
const shapes = [
  (bytes: number) => "x".repeat(bytes / 2),
  (bytes: number) => "語".repeat(bytes / 4),
  (bytes: number) => Array.makeBy(bytes / 128, (at) => at % 10),
  (bytes: number) => Array.makeBy(bytes / 258, () => ({ a: [] }))
]

const startTables = Effect.fnUntraced(function* (tables: ReadonlyArray<Kind>, nodes: number, first = capacity) {
  const [now, log] = [{ capacity: first, snapshots: 0 }, LogRecorder.make()]
  const limit = Layer.effect(
    LogCapacity,
    Effect.sync(() => now.capacity)
  )
  const settings = Layer.merge(Layer.fresh(limit), log.layer)
  const cluster = yield* TestCluster.start(
    layerOfTables(tables, () => void now.snapshots++),
    { nodes, durability: "synced", settings }
  )
  const { nodeIds } = cluster
  /** Sends the entries at once, to all nodes in turn. */
  const write = (...entries: ReadonlyArray<Entry>) =>
    withTime(
      Effect.forEach(entries, (entry) => cluster.node(nodeIds[entry.version % nodes]!).call(Registers.write, entry), {
        concurrency: "unbounded"
      })
    )
  const restartAll = Effect.andThen(
    Effect.forEach(nodeIds, cluster.crash),
    Effect.forEach(nodeIds, (id) => cluster.restart(id))
  )
  const readAll = Effect.andThen(
    TestClock.adjust("10 seconds"),
    Effect.forEach(nodeIds, (id) => Effect.map(cluster.call(id, Registers.read, {}), ({ entries }) => entries))
  )
  return { log, now, readAll, restartAll, write }
})

describe.each(clusters)("a $kind fold on $nodes nodes", ({ kind, nodes }) => {
  const start = (first?: number) => startTables([kind], nodes, first)

  it.effect.prop(
    "takes any mix of texts, lists and overwrites, if its state needs a quarter of the capacity",
    [Schema.Literals([1, 2, 4]), Schema.Int],
    ([keys, seed]) =>
      Effect.gen(function* () {
        const { readAll, restartAll, write } = yield* start()
        const largest = capacity / 4 / keys - 700
        const latest = new Map<number, Entry>()
        const draw = Effect.fnUntraced(function* (version: number) {
          const bytes = (yield* Random.nextBoolean) ? largest : yield* Random.nextIntBetween(300, largest)
          const value = shapes[yield* Random.nextIntBetween(0, shapes.length - 1)]!(bytes)
          const entry = { key: yield* Random.nextIntBetween(0, keys - 1), version, value }
          latest.set(entry.key, entry)
          return entry
        })
        for (let version = 0, round = 1; round <= 12; round++) {
          const burst = Array.makeBy(yield* Random.nextIntBetween(1, 6), () => ++version)
          yield* write(...(yield* Effect.forEach(burst, draw)))
          yield* round % 5 === 0 ? restartAll : Effect.void
        }
        const expected = [...latest.values()].toSorted((one, other) => one.key - other.key)
        assert.deepStrictEqual(yield* readAll, Array.replicate(expected, nodes))
      }).pipe(Effect.scoped, Random.withSeed(seed)),
    { arbitrary: { runs: 20 } }
  )

  it.effect("takes writes again if it starts with a journal beyond its capacity, and a small state", () =>
    Effect.gen(function* () {
      const { now, readAll, restartAll, write } = yield* start(Infinity)
      const entry = (version: number) => ({ key: 1, version, value: shapes[2]!(capacity / 20) })
      yield* Effect.forEach(Array.range(1, 30), (version) => write(entry(version)))
      now.capacity = capacity
      yield* restartAll
      yield* Effect.forEach(Array.range(31, 33), (version) => write(entry(version)))
      assert.deepStrictEqual(yield* readAll, Array.replicate([entry(33)], nodes))
    })
  )

  it.effect.each([50, 3])("refuses a write once its state is too large, for values of 1/%i of the capacity", (share) =>
    Effect.gen(function* () {
      const { log, now, readAll, restartAll, write } = yield* start()
      const entry = (key: number) => ({ key, version: key, value: shapes[0]!(capacity / share) })
      let stored = 0
      while (stored < 100 && (yield* Effect.isSuccess(write(entry(stored))))) {
        stored++
      }
      assert.isAbove(stored / share, 0.6)
      assert.isBelow(stored / share, 1)

      const snapshots = now.snapshots
      for (let attempt = 0; attempt < 20; attempt++) {
        const refusal = yield* Effect.flip(write(entry(stored)))
        assert.strictEqual(refusal._tag, "TemporarilyUnavailable")
        assert.match(refusal.text, /registers\.log is full.*--max-old-space-size/)
      }
      assert.strictEqual(now.snapshots, snapshots)
      assert.lengthOf(
        log.entries.filter(({ text }) => text.includes("is full")),
        1
      )
      const expected = Array.replicate(Array.makeBy(stored, entry), nodes)
      assert.deepStrictEqual(yield* readAll, expected)
      assert.deepStrictEqual(yield* Effect.andThen(restartAll, readAll), expected)
    })
  )

  it.effect("takes no checkpoint for every overwrite of a state that nearly fills its journal", () =>
    Effect.gen(function* () {
      const { now, write } = yield* start()
      const value = shapes[0]!(capacity / 100)
      yield* Effect.forEach(Array.range(1, 55), (key) => write({ key, version: key, value }))
      const before = now.snapshots
      yield* Effect.forEach(Array.range(100, 159), (version) => write({ key: 1, version, value }))
      assert.isAtMost(now.snapshots - before, 5 * nodes)
    })
  )
})

const mixes: ReadonlyArray<{ tables: ReadonlyArray<Kind>; nodes: number }> = [
  ...clusters.map(({ kind, nodes }) => ({ tables: Array.replicate(kind, 4), nodes })),
  { tables: ["local", "gossip", "raft", "local"], nodes: 1 }
]

const entryOf = (key: number, version = key) => ({ key, version, value: shapes[0]!(capacity / 50) })

describe.each(mixes)("the folds $tables on $nodes nodes", ({ nodes, tables }) => {
  it.effect("share one capacity, and then refuse writes with error 11", () =>
    Effect.gen(function* () {
      const { readAll, restartAll, write } = yield* startTables(tables, nodes)
      let stored = 0
      while (stored < 100 && (yield* Effect.isSuccess(write(entryOf(stored))))) {
        stored++
      }
      assert.isAbove(stored, 30)
      assert.isBelow(stored, 50)
      assert.strictEqual((yield* Effect.flip(write(entryOf(stored))))._tag, "TemporarilyUnavailable")
      const expected = Array.makeBy(stored, (key) => entryOf(key))
      assert.deepStrictEqual(yield* Effect.andThen(restartAll, readAll), Array.replicate(expected, nodes))
    })
  )

  it.effect.prop(
    "take any overwrites, if their states together need an eighth of the capacity",
    [Schema.Int],
    ([seed]) =>
      Effect.gen(function* () {
        const { restartAll, write } = yield* startTables(tables, nodes)
        const value = shapes[0]!(capacity / 8 / tables.length - 700)
        // A fold gets a series of writes, and then keeps its records while the other folds need room.
        for (let version = 0, round = 1; round <= 10; round++) {
          const key = yield* Random.nextIntBetween(0, tables.length - 1)
          const series = Array.makeBy(yield* Random.nextIntBetween(1, 20), () => ({ key, version: ++version, value }))
          yield* Effect.forEach(series, (each) => write(each))
          yield* round % 6 === 0 ? restartAll : Effect.void
        }
      }).pipe(Effect.scoped, Random.withSeed(seed)),
    { arbitrary: { runs: 10 } }
  )

  it.effect("open although each journal has taken nearly the whole capacity, and take writes again", () =>
    Effect.gen(function* () {
      const { now, readAll, restartAll, write } = yield* startTables(tables, nodes, Infinity)
      yield* Effect.forEach(Array.range(0, 159), (version) => write(entryOf(version % 4, version)))
      now.capacity = capacity
      yield* restartAll
      const expected = Array.makeBy(4, (key) => entryOf(key, 156 + key))
      assert.deepStrictEqual(yield* readAll, Array.replicate(expected, nodes))
      yield* Effect.forEach(Array.range(160, 219), (version) => write(entryOf(0, version)))
    })
  )
})
