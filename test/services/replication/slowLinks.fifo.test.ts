import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Option, Schema } from "effect"
import { TestClock } from "effect/testing"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import * as Flush from "../../../src/services/replication/Flush.ts"
import * as Replicated from "../../../src/services/replication/Replicated.ts"
import * as Topology from "../../../src/services/replication/Topology.ts"
import type { Sizes } from "../../../src/services/shared/NodeLimits.ts"
import { atOnce, atRate, charactersOf, withLimits } from "../../support/services/load.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as OneReplica from "../../support/services/replication/OneReplica.ts"
import { RpcServer } from "../../../src/protocol/Rpcs.ts"

const Add = Rpc.make("add", { request: { value: Schema.String } })
const Count = Rpc.make("count", { reply: { count: Schema.Int } })

const strings = Replicated.mergeable({
  initial: new Set<string>() as ReadonlySet<string>,
  item: Schema.String,
  apply: (all, value) => new Set([...all, value]),
  element: Schema.String,
  snapshot: (all) => [...all],
  merge: (all, values) => new Set([...all, ...values])
})

const layer = Layer.effectDiscard(
  Effect.gen(function* () {
    const set = yield* Replicated.gossip("set", strings)
    yield* (yield* RpcServer).handle(Add, ({ value }) => set.modify(() => [{}, Option.some(value)]))
    yield* (yield* RpcServer).handle(Count, () => Effect.map(set.peek, ({ size }) => ({ count: size })))
  })
)

const length = 10_000

/** Nodes whose messages hold two values, and whose links carry five values a second. */
const start = Effect.fnUntraced(function* ({
  sizes,
  topology = Topology.direct,
  ...options
}: TestCluster.Options & { readonly topology?: Topology.Topology; readonly sizes?: Partial<Sizes> } = {}) {
  const cluster = yield* TestCluster.start(
    Layer.provide(layer, [Topology.layer(topology), Flush.layer(Flush.after("50 millis"))]),
    { speed: 5 * length, settings: withLimits({ messageCharacters: 2.5 * length, ...sizes }), ...options }
  )
  yield* TestClock.adjust("1 second")
  let added = 0
  const add = (id: string) =>
    Effect.suspend(() => cluster.node(id).ask({ type: "add", value: String(added++).padEnd(length) }))
  return {
    ...cluster,
    add,
    burst: (id: string, count: number) => atOnce(Array.replicate(add(id), count)),
    count: (id: string) => Effect.map(cluster.call(id, Count, {}), ({ count }) => count),
    /** The characters sent to a node after this many messages, in values. */
    valuesSentTo: (id: string, after = 0) =>
      charactersOf(cluster.sent.slice(after).filter(({ dest }) => dest === id)) / length
  }
})

describe("replication on slow links", () => {
  it.effect.each(["memory", "replicated"] as const)("sends each item of a burst once: %s", (durability) =>
    Effect.gen(function* () {
      const cluster = yield* start({ durability })
      yield* cluster.burst("n0", 50)
      yield* TestClock.adjust("12 seconds")
      assert.strictEqual(yield* cluster.count("n1"), 50)
      assert.isBelow(cluster.valuesSentTo("n1"), 52)
    })
  )

  it.effect("sends only the lost items again, and not those that have arrived after them", () =>
    Effect.gen(function* () {
      const cluster = yield* start()
      yield* cluster.lose(({ body }) => JSON.stringify(body).includes(`"0 `))
      yield* cluster.burst("n0", 20)
      yield* TestClock.adjust("100 millis")
      yield* cluster.heal
      yield* TestClock.adjust("8 seconds")
      assert.strictEqual(yield* cluster.count("n1"), 20)
      assert.isBelow(cluster.valuesSentTo("n1"), 23)
    })
  )

  it.effect("limits the length of the items that it keeps after a gap", () =>
    Effect.gen(function* () {
      const { logs, retained, send } = yield* OneReplica.start().pipe(
        Effect.provide(withLimits({ retainedCharacters: 50 }))
      )
      for (const first of Array.range(1, 20)) {
        yield* send("n0", { logs, have: [21, 0, 0], runs: [[0, first, [first]]] })
      }
      // A number counts as 8 characters.
      assert.strictEqual(yield* retained, 7)
    })
  )

  it.effect("asks for a confirmation with only a few of its pushes while many items are unconfirmed", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ sizes: { unconfirmedItems: 40 } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", 39)
      yield* TestClock.adjust("100 millis")
      const before = cluster.sent.length
      yield* atRate(12, "100 millis", () => cluster.add("n0"))
      const pushes = cluster.sent.slice(before).filter(({ body }) => JSON.stringify(body).length > length)
      assert.deepStrictEqual([pushes.length, pushes.filter(({ body }) => "ask" in body).length], [12, 3])
    })
  )

  it.effect("brings a node up to date from one peer at a time", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ nodes: 4 })
      yield* cluster.isolate("n3")
      yield* cluster.burst("n0", 40)
      yield* TestClock.adjust("10 seconds")
      yield* cluster.heal
      const before = cluster.sent.length
      yield* TestClock.adjust("15 seconds")
      assert.strictEqual(yield* cluster.count("n3"), 40)
      assert.isBelow(cluster.valuesSentTo("n3", before), 44)
    })
  )

  it.effect("does not repeat a leaf's items each time that it suspects a slow hub", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ nodes: 3, topology: Topology.star, speed: length })
      yield* cluster.burst("n2", 20)
      yield* TestClock.adjust("30 seconds")
      assert.deepStrictEqual([yield* cluster.count("n0"), yield* cluster.count("n1")], [20, 20])
      assert.isBelow(charactersOf(cluster.sent.filter(({ src }) => src === "n2")), 44 * length)
    })
  )

  it.effect("completes a snapshot whose parts take longer than a call, and all of them longer than it is kept", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ speed: length / 3, sizes: { retainedItems: 4, snapshotMillis: 5_000 } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", 20)
      yield* TestClock.adjust("1 second")
      yield* cluster.heal
      const before = cluster.sent.length
      yield* TestClock.adjust("100 seconds")
      assert.strictEqual(yield* cluster.count("n1"), 20)
      assert.isBelow(cluster.valuesSentTo("n1", before), 30)
    })
  )

  it.effect("stays with the peer whose snapshot is arriving, although a full message would outlast the timeout", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ nodes: 3, sizes: { messageCharacters: 100 * length } })
      yield* cluster.burst("n0", 100)
      yield* TestClock.adjust("30 seconds")
      yield* cluster.restart("n1")
      yield* atRate(22, "1 second", (second) => cluster.add(second % 2 === 0 ? "n0" : "n2"))
      yield* TestClock.adjust("3 seconds")
      assert.strictEqual(yield* cluster.count("n1"), 122)
      const parts = cluster.sent.filter(({ body }) => body.type === "snapshot of set_ok")
      assert.isBelow(charactersOf(parts), 103 * length)
    })
  )

  it.effect("fetches a snapshot of 256 parts over a fast and distant link in a few round trips", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ speed: Infinity, latency: "100 millis", sizes: { retainedItems: 4 } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", 512)
      yield* TestClock.adjust("1 second")
      yield* cluster.heal
      yield* cluster.restart("n1")
      // Eight parts in each round trip would take more than six seconds.
      yield* TestClock.adjust("2500 millis")
      assert.strictEqual(yield* cluster.count("n1"), 512)
    })
  )

  it.effect.each([450, 500, 1_000])("fetches a snapshot of 64 parts in ten round trips, at %i ms a hop", (latency) =>
    Effect.gen(function* () {
      const cluster = yield* start({ speed: Infinity, latency, sizes: { retainedItems: 4 } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", 128)
      yield* TestClock.adjust("1 second")
      yield* cluster.heal
      yield* cluster.restart("n1")
      yield* TestClock.adjust(10 * 2 * latency)
      assert.strictEqual(yield* cluster.count("n1"), 128)
    })
  )

  it.effect("keeps the items that are appended during a snapshot, so that no second snapshot is needed", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ sizes: { retainedItems: 4 } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", 30)
      yield* TestClock.adjust("1 second")
      yield* cluster.heal
      // n1 keeps the pushes that arrive during the snapshot, so it needs an item of n0's log only if a push is lost.
      let losses = 0
      yield* cluster.lose(({ body }) => JSON.stringify(body).includes('"33 ') && losses++ === 0)
      yield* atRate(25, "1 second", () => cluster.add("n0"))
      assert.isAbove(losses, 0)
      assert.strictEqual(yield* cluster.count("n1"), 55)
      const snapshots = cluster.sent.flatMap(({ body }) => (body.type === "snapshot of set_ok" ? [body["number"]] : []))
      assert.deepStrictEqual(Array.dedupe(snapshots), [1])
    })
  )
})

describe("the items that a node keeps for a peer that is away", () => {
  it.effect.each([
    { count: 9, isSnapshot: false },
    { count: 11, isSnapshot: true }
  ])("are limited by their length: $count", ({ count, isSnapshot }) =>
    Effect.gen(function* () {
      const cluster = yield* start({ sizes: { retainedCharacters: 10 * length } })
      yield* cluster.isolate("n1")
      yield* cluster.burst("n0", count)
      yield* TestClock.adjust("1 second")
      yield* cluster.heal
      yield* TestClock.adjust("10 seconds")
      assert.strictEqual(yield* cluster.count("n1"), count)
      assert.strictEqual(
        cluster.sent.some(({ body }) => body.type === "snapshot of set"),
        isSnapshot
      )
    })
  )
})
