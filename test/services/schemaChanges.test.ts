import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { earlySnapshots, NodeLimits } from "../../src/services/shared/NodeLimits.ts"
import { type Entry, type Library, Ledger, layerOf, type Version } from "../support/services/ledger.ts"
import * as LogRecorder from "../support/services/LogRecorder.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const start = Effect.fnUntraced(function* (library: Library, first: Array<Version>, options = {}) {
  const { entries, layer: logger } = LogRecorder.make()
  const settings = Layer.merge(logger, Layer.succeed(NodeLimits, earlySnapshots))
  const layer = (id: string) => layerOf(library, first[Number(id.slice(1))]!, options)
  const cluster = yield* TestCluster.start(layer, { nodes: first.length, durability: "synced", settings })
  return {
    ...cluster,
    add: (id: string, ...added: ReadonlyArray<Entry>) =>
      Effect.forEach(added, (entry) => cluster.call(id, Ledger.add, { entry })),
    read: (id: string) => Effect.map(cluster.call(id, Ledger.read, {}), (reply) => reply.entries),
    upgrade: (id: string, version: Version) =>
      Effect.suspend(() => ((first[Number(id.slice(1))] = version), cluster.restart(id))),
    logged: (pattern: RegExp) => entries.filter(({ text }) => pattern.test(text)).map(({ text }) => text)
  }
})

const books = (count: number): Array<Entry> => Array.from({ length: count }, (_, id) => ({ _tag: "Book", id }))
const cancel: Entry = { _tag: "Cancel", id: 100 }
const meal = (id: number): Entry => ({ _tag: "Book", id, meal: "soup" })

describe.each(["Raft", "replication", "one node"] as const)("A node of %s", (library) => {
  it.effect.each([1, 8])(
    "refuses a disk with %i entries that lack a required field, and leaves it untouched",
    (count) =>
      Effect.gen(function* () {
        const { add, crash, disk, read, upgrade } = yield* start(library, ["first"])
        yield* add("n0", ...books(count))
        yield* crash("n0")
        const before = disk("n0").readAll()
        const { text } = yield* upgrade("n0", "required")
        assert.match(
          String(text),
          /ledger\.log: record \d+ does not match this node's schema: (\[0\]\.)?meal: Missing key/
        )
        assert.strictEqual(disk("n0").readAll(), before)
        yield* upgrade("n0", "optional")
        assert.deepStrictEqual(yield* read("n0"), books(count))
      })
  )

  it.effect("drops a removed field if it is not strict, and names it and the option in one warning", () =>
    Effect.gen(function* () {
      const { add, logged, read, upgrade } = yield* start(library, ["optional"], { strict: false })
      yield* add("n0", meal(0), meal(1))
      yield* upgrade("n0", "first")
      assert.deepStrictEqual(yield* read("n0"), books(2))
      assert.lengthOf(logged(/Dropped the field meal from .*`strict: false`/), 1)
    })
  )

  it.effect.each([{}, { strict: true }])("refuses a disk with an unknown field, and keeps it, with %j", (options) =>
    Effect.gen(function* () {
      const { add, read, upgrade } = yield* start(library, ["optional"], options)
      yield* add("n0", meal(0))
      const { text } = yield* upgrade("n0", "first")
      assert.include(String(text), "the field meal is not in the schema. With `strict: false` in its fold")
      yield* upgrade("n0", "optional")
      assert.deepStrictEqual(yield* read("n0"), [meal(0)])
    })
  )
})

describe("Raft, given a command that some nodes cannot read", () => {
  it.effect("stays available at the only upgraded node, while the others refuse and later catch up", () =>
    Effect.gen(function* () {
      const { add, logged, read, upgrade } = yield* start("Raft", ["first", "first", "cancel"])
      yield* add("n2", cancel, ...books(20))
      assert.lengthOf(logged(/leads in term/), 1)
      assert.lengthOf(logged(/cannot read a command of .*ledger.*stays behind/), 2)
      for (const id of ["n0", "n1"]) {
        for (const error of [yield* Effect.flip(read(id)), yield* Effect.flip(add(id, { _tag: "Book", id: 99 }))]) {
          assert.strictEqual(error._tag, "TemporarilyUnavailable")
          assert.include(error.text, "stays behind until it is upgraded")
        }
        yield* upgrade(id, "cancel")
        yield* TestClock.adjust("2 seconds")
        assert.deepStrictEqual(yield* read(id), [cancel, ...books(20)])
      }
    })
  )

  it.effect.each([false, true])("goes past a leader's snapshot only if it can read it: %s", (hasOpaqueSnapshots) =>
    Effect.gen(function* () {
      const cluster = yield* start("Raft", ["cancel", "cancel", "first"], { hasOpaqueSnapshots })
      yield* Effect.andThen(cluster.add("n0", cancel), TestClock.adjust("1 second"))
      assert.lengthOf(cluster.logged(/cannot read a command/), 1)
      yield* Effect.andThen(cluster.isolate("n2"), TestClock.adjust("2500 millis"))
      yield* cluster.add("n0", ...books(15))
      yield* Effect.andThen(cluster.heal, TestClock.adjust("1 second"))
      if (!hasOpaqueSnapshots) {
        assert.include((yield* Effect.flip(cluster.read("n2"))).text, "cannot read a snapshot")
        yield* cluster.upgrade("n2", "cancel")
      }
      assert.deepStrictEqual(yield* cluster.read("n2"), [cancel, ...books(15)])
    })
  )

  it.effect("starts without a command that only its snapshot still includes", () =>
    Effect.gen(function* () {
      const { add, read, upgrade } = yield* start("Raft", ["cancel"], { hasOpaqueSnapshots: true })
      yield* add("n0", ...books(6), cancel)
      yield* upgrade("n0", "first")
      assert.deepStrictEqual(yield* read("n0"), [...books(6), cancel])
    })
  )
})

describe("Replication, given a peer's item that it cannot read", () => {
  it.effect("skips the item if it is not strict, also on its disk, and names the option", () =>
    Effect.gen(function* () {
      const { add, logged, read, upgrade } = yield* start("replication", ["cancel", "first"], { strict: false })
      yield* add("n0", cancel, ...books(1))
      yield* add("n1", { _tag: "Book", id: 1 })
      assert.lengthOf(logged(/Skipped an item of n0.*`strict: false`/), 1)
      yield* upgrade("n1", "first")
      assert.deepStrictEqual(yield* read("n1"), books(2))
    })
  )

  it.effect("refuses a disk with such an item by default, and names the option", () =>
    Effect.gen(function* () {
      const { add, upgrade } = yield* start("replication", ["cancel", "cancel"])
      yield* add("n0", cancel)
      yield* Effect.andThen(TestClock.adjust("1 second"), add("n1", ...books(1)))
      assert.include(String((yield* upgrade("n1", "first"))["text"]), "With `strict: false` in its fold, a node skips")
    })
  )

  it.effect.each([cancel, meal(100)])("waits for its upgrade by default, and does not flood its peer: %j", (entry) =>
    Effect.gen(function* () {
      const { add, logged, read, sent, upgrade } = yield* start("replication", ["all", "first"])
      yield* add("n0", entry, ...books(2))
      yield* TestClock.adjust("20 seconds")
      assert.deepStrictEqual(yield* read("n1"), [])
      assert.lengthOf(logged(/cannot read an item from n0.*`strict: false`/), 1)
      assert.isBelow(sent.length, 200)
      yield* upgrade("n1", "all")
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* read("n1"), [entry, ...books(2)])
    })
  )
})
