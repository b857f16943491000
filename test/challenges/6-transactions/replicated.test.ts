import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/6-transactions/replicated.ts"
import { clockAhead } from "../../support/services/clockAhead.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { read, write } from "../../support/challenges/6-transactions/transact.ts"

/** A wall clock that is an hour ahead. */
const ahead = clockAhead(3_600_000)

describe("replicated transactions", () => {
  it.effect("stay available in a partition, and converge on whole transactions after it and a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3, latency: "10 millis" })

      // Both sides write x and y, and each sees only its own transaction.
      yield* cluster.isolate("n0")
      yield* write(cluster, "n1", { x: "first", y: "first", z: "first" })
      yield* TestClock.adjust("1 second")
      yield* write(cluster, "n0", { x: "second", y: "second" })
      assert.deepStrictEqual(yield* read(cluster, "n0", "x", "y", "z"), ["second", "second", null])
      assert.deepStrictEqual(yield* read(cluster, "n2", "x", "y", "z"), ["first", "first", "first"])

      // n1 loses its memory. Once the network heals, the later transaction wins both keys at every node.
      yield* cluster.restart("n1")
      yield* cluster.heal
      yield* TestClock.adjust("15 seconds")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* read(cluster, id, "x", "y", "z"), ["second", "second", "first"])
      }
    })
  )

  it.effect("show no transaction before one that it depends on", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3 })
      yield* TestClock.adjust("10 seconds")
      yield* cluster.cut("n0", "n2")
      yield* write(cluster, "n0", { question: 1 })
      yield* TestClock.adjust("50 millis")
      yield* cluster.lose(({ body, src }) => src === "n2" && body["ask"] !== undefined)
      yield* write(cluster, "n1", { answer: 2 })
      yield* TestClock.adjust("50 millis")
      assert.include(
        JSON.stringify(cluster.sent.filter(({ dest, src }) => src === "n1" && dest === "n2")),
        '"answer",2'
      )
      assert.deepStrictEqual(yield* read(cluster, "n2", "question", "answer"), [null, null])
      yield* cluster.heal
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* read(cluster, "n2", "question", "answer"), [1, 2])
    })
  )

  it.effect.each(["an item", "a snapshot"])("overwrite a value from a clock that is ahead, received in %s", (way) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start((id) => (id === "n0" ? Layer.provide(layer, ahead) : layer))
      yield* write(cluster, "n0", { x: "old" })
      yield* TestClock.adjust("1 minute")
      yield* way === "a snapshot" ? Effect.andThen(cluster.restart("n1"), TestClock.adjust("1 second")) : Effect.void
      assert.strictEqual(
        cluster.sent.some(({ body }) => body.type.startsWith("snapshot")),
        way === "a snapshot"
      )
      assert.deepStrictEqual(yield* read(cluster, "n1", "x"), ["old"])
      yield* write(cluster, "n1", { x: "new" })
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual([yield* read(cluster, "n0", "x"), yield* read(cluster, "n1", "x")], [["new"], ["new"]])
    })
  )

  it.effect.each([1970, 2024, 2026])("agree on two writes in the same millisecond of the year %i", (year) =>
    Effect.gen(function* () {
      yield* TestClock.setTime(Date.UTC(year, 5))
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.restart("n0")
      yield* write(cluster, "n0", { x: 0 })
      yield* write(cluster, "n1", { x: 1 })
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual([yield* read(cluster, "n0", "x"), yield* read(cluster, "n1", "x")], [[1], [1]])
    })
  )

  it.effect("agree on two writes of one node whose versions differ only in their incarnation", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start((id) => (id === "n0" ? Layer.provide(layer, ahead) : layer), {
        nodes: 4
      })
      const writeOnlyTo = Effect.fnUntraced(function* (peer: string, x: string) {
        yield* cluster.lose(({ dest, src }) => (src === "n1" && dest !== peer) || (dest === "n1" && src !== "n0"))
        yield* cluster.lose(({ dest, src }) => src !== "n1" && dest !== "n1")
        yield* write(cluster, "n1", { x })
        yield* TestClock.adjust("100 millis")
        assert.deepStrictEqual(yield* read(cluster, peer, "x"), [x])
      })
      // Both incarnations of n1 continue from the time of this write, which is ahead, so their timestamps are equal.
      yield* write(cluster, "n0", { y: 0 })
      yield* TestClock.adjust("1 second")
      yield* writeOnlyTo("n2", "old")
      yield* cluster.crash("n1")
      yield* cluster.heal
      yield* cluster.isolate("n2")
      yield* cluster.restart("n1")
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* read(cluster, "n1", "x", "y"), [null, 0])
      yield* writeOnlyTo("n3", "new")

      yield* cluster.heal
      yield* TestClock.adjust("15 seconds")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* read(cluster, id, "x"), ["new"])
      }
    })
  )

  it.effect("find the key 1e16 at another node, and after a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "synced" })
      yield* cluster.ask("n0", '{"type":"txn","txn":[["w",1e16,5]]}')
      yield* cluster.ask("n0", '{"type":"txn","txn":[["w",1,6]]}')
      yield* TestClock.adjust("1 second")
      yield* cluster.isolate("n0")
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read(cluster, "n0", 1e16, 1), [5, 6])
      assert.deepStrictEqual(yield* read(cluster, "n1", 1e16, 1), [5, 6])
    })
  )

  it.effect("with `replicated`, neither acknowledge nor show a write until a second node has it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "replicated" })
      yield* cluster.isolate("n0")
      assert.deepStrictEqual(yield* read(cluster, "n0", "x"), [null])
      assert.strictEqual((yield* Effect.flip(write(cluster, "n0", { x: 1 })))._tag, "Timeout")
      assert.strictEqual((yield* Effect.flip(read(cluster, "n0", "x")))._tag, "Timeout")
    })
  )
})
