import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { withAborts } from "../../../src/challenges/shared/AbortRate.ts"
import { append, availableAppend } from "../../../src/challenges/append/challenge.ts"
import { layer } from "../../../src/challenges/append/leaderless.ts"
import { maxAppends, maxReadElements } from "../../../src/protocol/Limits.ts"
import { fnv1a } from "../../../src/services/shared/hash.ts"
import { clockAhead } from "../../support/services/clockAhead.ts"
import { storedLog } from "../../support/services/raft/storedLog.ts"
import { isError } from "../../support/services/replies.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const strategies = { ...append.strategies, ...availableAppend.strategies }

const mayReadOld = (strategy: string) => strategies[strategy]!.readAge.seconds > 0

const start = Effect.fnUntraced(function* (strategy: string, options?: TestCluster.Options, abortRate = 0) {
  const layer = withAborts(strategies[strategy]!.layer, abortRate)
  const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced", ...options })
  const ask = (id: string, ...txn: ReadonlyArray<unknown>) => cluster.ask(id, { type: "txn", txn })
  const run = Effect.fnUntraced(function* (id: string, ...txn: ReadonlyArray<unknown>) {
    const reply = yield* ask(id, ...txn)
    assert.strictEqual(reply.type, "txn_ok", JSON.stringify(reply))
    return reply.txn as ReadonlyArray<readonly [string, unknown, unknown]>
  })
  const read = (id: string, ...keys: ReadonlyArray<unknown>) =>
    Effect.map(run(id, ...keys.map((key) => ["r", key, null])), (txn) => txn.map(([, , list]) => list))
  /** Waits until all nodes show all appends. That takes time only if reads may be old. */
  const converge = (millis = 300) => withTime(Effect.sleep(mayReadOld(strategy) ? millis : 0))
  return { ask, cluster, converge, read, run }
})

describe.each(Object.keys(strategies))("transactions over lists: %s", (strategy) => {
  it.effect("keep every acknowledged append, in one order, while messages are lost and all nodes restart", () =>
    Effect.gen(function* () {
      const { cluster, converge, read, run } = yield* start(strategy, { latency: "5 millis" })
      let count = 0
      // A strategy that could run a duplicate twice does not resend a forwarded transaction.
      const resends = !strategies[strategy]!.exceptions?.some(({ faults }) => faults.includes("duplicate"))
      yield* cluster.lose(() => resends && ++count % 5 === 0)

      for (const element of Array.range(1, 6)) {
        yield* run(`n${element % 3}`, ["append", "x", element], ["append", "y", -element])
      }
      yield* Effect.forEach(cluster.nodeIds, cluster.crash)
      yield* Effect.forEach(cluster.nodeIds, (id) => cluster.restart(id))
      yield* run("n1", ["append", "x", 7], ["append", "y", -7])
      yield* cluster.heal
      yield* converge(5_000)

      const [x] = (yield* read("n0", "x")) as [Array<number>]
      assert.deepStrictEqual(mayReadOld(strategy) ? x.toSorted() : x, Array.range(1, 7))
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* read(id, "x", "y", "z"), [x, x.map((element) => -element), null])
      }
    })
  )

  it.effect("take keys with the same content for the same key", () =>
    Effect.gen(function* () {
      const { converge, read, run } = yield* start(strategy)
      // Enough keys to split the leaves of `datomic`.
      const numbers = Array.range(1, 20)
      yield* run("n0", ...numbers.map((b) => ["append", { b, a: 0 }, 7]))
      yield* converge()
      yield* run("n1", ...numbers.map((b) => ["append", { a: 0, b }, 8]), ["append", "1", 9])
      yield* converge()
      assert.deepStrictEqual(yield* read("n2", ...numbers.map((b) => ({ b, a: 0 }))), Array.replicate([7, 8], 20))
      assert.deepStrictEqual(yield* read("n2", 1, "1"), [null, [9]])
    })
  )

  it.effect("append nothing if they are aborted, and are never aborted if they only read", () =>
    Effect.gen(function* () {
      const { ask, converge, read } = yield* start(strategy, { nodes: 1 }, 1)
      isError(yield* ask("n0", ["append", "x", 1]), 30, "aborted")
      yield* converge()
      assert.deepStrictEqual(yield* read("n0", "x"), [null])
    })
  )

  it.effect("append nothing if their reply would be too long", () =>
    Effect.gen(function* () {
      const { ask, converge, read, run } = yield* start(strategy, { nodes: 1, durability: "memory" })
      yield* run("n0", ["append", "long", "x".repeat(1 << 20)])
      yield* converge()
      isError(yield* ask("n0", ["append", "x", 1], ...Array.replicate(["r", "long", null], 64)), 12, "longer")
      yield* converge()
      assert.deepStrictEqual(yield* read("n0", "x"), [null])
    })
  )
})

describe.each(Object.keys(append.strategies))("strictly serializable lists: %s", (strategy) => {
  it.effect("show a transaction its own earlier appends, and none of its later ones", () =>
    Effect.gen(function* () {
      const { run } = yield* start(strategy)
      const txn = yield* run("n1", ["r", 1, null], ["append", 1, 6], ["r", 1, null], ["append", 1, 7])
      assert.deepStrictEqual(txn, [
        ["r", 1, null],
        ["append", 1, 6],
        ["r", 1, [6]],
        ["append", 1, 7]
      ])
    })
  )

  it.effect("put concurrent transactions of all nodes into one order", () =>
    Effect.gen(function* () {
      const { cluster, read } = yield* start(strategy, { latency: "1 millis" })
      const ask = (element: number) =>
        cluster.node(`n${element % 3}`).ask({
          type: "txn",
          txn: [
            ["append", "x", element],
            ["r", "x", null]
          ]
        })
      const replies = yield* withTime(Effect.forEach(Array.range(0, 8), ask, { concurrency: "unbounded" }))
      const [x] = (yield* read("n2", "x")) as [Array<number>]
      assert.sameMembers(x, Array.range(0, 8))
      for (const [element, { txn }] of replies.entries()) {
        assert.deepStrictEqual((txn as Array<unknown>)[1], ["r", "x", x.slice(0, x.indexOf(element) + 1)])
      }
    })
  )
})

const centuryAhead = clockAhead(Date.UTC(2070, 0))

describe("totally available lists", () => {
  it.effect("accept the maximum number of appends in a transaction, refuse one more, and lose none", () =>
    Effect.gen(function* () {
      const { ask, converge, read, run } = yield* start("leaderless", { nodes: 1 })
      const elements = Array.range(1, maxAppends)
      isError(yield* ask("n0", ...[0, ...elements].map((element) => ["append", "k", element])), 12, "1000 appends")
      yield* run("n0", ...elements.map((element) => ["append", "k", element]))
      yield* run("n0", ["append", "k", "next"])
      yield* converge()
      assert.deepStrictEqual(yield* read("n0", "k"), [[...elements, "next"]])
    })
  )

  it.effect("answer during a partition, and show an append only when no earlier one can arrive", () =>
    Effect.gen(function* () {
      const { cluster, converge, read, run } = yield* start("leaderless", { nodes: 2 })
      yield* cluster.cut("n0", "n1")
      yield* run("n1", ["append", "x", "second"])
      yield* converge()
      assert.deepStrictEqual(yield* read("n1", "x"), [null])
      yield* run("n0", ["append", "x", "first"])
      yield* cluster.heal
      yield* converge(5_000)
      assert.deepStrictEqual(yield* read("n1", "x"), [["first", "second"]])
    })
  )

  it.effect("give a node that restarts without a disk all lists, and continue after them", () =>
    Effect.gen(function* () {
      const { cluster, converge, read, run } = yield* start("leaderless", { nodes: 2, durability: "memory" })
      yield* run("n1", ["append", "x", 1], ["append", "x", 2])
      yield* converge(3_000)
      yield* cluster.restart("n1")
      yield* run("n1", ["append", "x", 3])
      yield* converge(3_000)
      assert.deepStrictEqual([yield* read("n0", "x"), yield* read("n1", "x")], [[[1, 2, 3]], [[1, 2, 3]]])
    })
  )

  it.effect.each(["memory", "replicated"] as const)(
    "keep the appends that a restarted node could not reach, and put its new ones after them: %s",
    (durability) =>
      Effect.gen(function* () {
        const { cluster, converge, read, run } = yield* start("leaderless", { durability })
        yield* converge(2_000)
        // Only n1 receives the old append, and the restarted node reaches only n2.
        yield* cluster.isolate("n2")
        yield* run("n0", ["append", "x", "old"])
        yield* converge()
        yield* cluster.crash("n0")
        yield* cluster.heal
        yield* cluster.isolate("n1")
        yield* cluster.restart("n0")
        if (durability === "replicated") {
          // At this level, the node assigns no position before it has recovered from n1 too.
          const refusal = yield* cluster.ask("n0", { type: "txn", txn: [["append", "x", "too early"]] })
          assert.deepInclude(refusal, { code: 11 })
          yield* cluster.heal
        }
        yield* run("n0", ["append", "x", "new"])
        yield* cluster.heal
        yield* converge(10_000)
        for (const id of cluster.nodeIds) {
          assert.deepStrictEqual(yield* read(id, "x"), [["old", "new"]])
        }
      })
  )

  it.effect("keep the appends of two transactions that get one position after overlapping restarts", () =>
    Effect.gen(function* () {
      const { cluster, converge, read, run } = yield* start("leaderless", { durability: "memory" })
      yield* run("n0", ["append", "x", 2])
      yield* Effect.all([converge(), cluster.isolate("n2"), cluster.crash("n0"), cluster.crash("n1")])
      yield* Effect.all([cluster.restart("n0"), cluster.restart("n1"), TestClock.adjust("2 seconds")])
      yield* run("n0", ["append", "x", 1])

      yield* Effect.andThen(cluster.heal, TestClock.adjust("10 seconds"))
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* read(id, "x"), [[1, 2]])
      }
    })
  )

  it.effect("keep all appends of a transaction whose node has a clock that is a century ahead", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start((id) => Layer.provide(layer, id === "n0" ? centuryAhead : Layer.empty), {
        nodes: 3
      })
      const elements = Array.range(1, 10)
      yield* cluster.ask("n0", { type: "txn", txn: elements.map((element) => ["append", "x", element]) })
      yield* TestClock.adjust("1 second")
      const { txn } = yield* cluster.ask("n1", { type: "txn", txn: [["r", "x", null]] })
      assert.deepStrictEqual(txn, [["r", "x", elements]])
    })
  )
})

describe("lists that a release has stored", () => {
  it.effect("are found in the tree of datomic under a key whose fields are not sorted, and keep growing", () =>
    Effect.gen(function* () {
      const { cluster, read, run } = yield* start("datomic", { nodes: 1 })
      const key = { b: 2, a: 1 }
      const slot = fnv1a(JSON.stringify(key)) & 15
      assert.notStrictEqual(slot, fnv1a(`{"a":1,"b":2}`) & 15)
      cluster.stores["lin-kv"].values.set(`"root of lists"`, { tree: "top", batches: {} })
      cluster.stores["lww-kv"].values.set(`"top"`, {
        children: Array.makeBy(16, (at) => (at === slot ? "leaf" : null))
      })
      cluster.stores["lww-kv"].values.set(`"leaf"`, { lists: [[key, [7]]] })
      yield* run("n0", ["append", key, 8])
      assert.deepStrictEqual(yield* read("n0", key), [[7, 8]])
      assert.deepStrictEqual(yield* read("n0", { a: 1, b: 2 }), [[7, 8]])
    })
  )

  it.effect("are recovered from the journal of single, with 1e16", () =>
    Effect.gen(function* () {
      const { cluster, read } = yield* start("single", { nodes: 1 })
      yield* cluster.crash("n0")
      cluster
        .disk("n0")
        .write("appends.log", storedLog(`[["append",10000000000000000,1]]`, `[["append",10000000000000000,2]]`))
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read("n0", 1e16), [[1, 2]])
    })
  )
})

describe("a transaction over Raft that appends, and reads too many elements", () => {
  const appends = Array.replicate(["append", 0, 0], 2_000)
  const txn = [["append", 1, 7], ...Array.replicate(["r", 0, null], maxReadElements / appends.length + 1)]

  it.effect("is refused, and stays without an effect after a restart", () =>
    Effect.gen(function* () {
      const { ask, cluster, read, run } = yield* start("raft", { nodes: 1 })
      yield* run("n0", ...appends)
      assert.deepInclude(yield* ask("n0", ...txn), { type: "error", code: 12 })
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read("n0", 1), [null])
    })
  )

  it.effect("keeps its effect if a release without that limit has stored it", () =>
    Effect.gen(function* () {
      const { cluster, read } = yield* start("raft", { nodes: 1 })
      yield* cluster.crash("n0")
      const entries = [appends, txn].map((command, number) => ({
        term: 1,
        command,
        request: { node: 0, incarnation: 1, number, floor: 0 }
      }))
      const records = [
        { term: 1, vote: "n0" },
        { first: 1, entries }
      ]
      cluster.disk("n0").write("transactions.log", storedLog(...records.map((record) => JSON.stringify(record))))
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read("n0", 1), [[7]])
    })
  )
})
