import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import * as totalOrder from "../../../src/challenges/6-transactions/alternatives/totalOrder.ts"
import * as datomic from "../../../src/challenges/append/datomic.ts"
import type { TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { atOnce, charactersOf, withLimits } from "../../support/services/load.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestStore from "../../support/services/TestStore.ts"

const transact = (cluster: TestCluster.TestCluster, ...txn: ReadonlyArray<unknown>) =>
  cluster.node("n0").ask({ type: "txn", txn })

describe("`total-order`", () => {
  const sizes = { messageCharacters: 25_000, pageCharacters: 10_000 }
  const value = "x".repeat(10_000)

  it.effect("splits a burst of long transactions into batches that fit into a message", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(totalOrder.layer, { nodes: 1, settings: withLimits(sizes) })
      const replies = yield* atOnce(Array.makeBy(20, (key) => transact(cluster, ["w", key, value])))
      assert.isTrue(replies.every(({ type }) => type === "txn_ok"))
      assert.isBelow(Math.max(...cluster.sent.map((message) => charactersOf([message]))), sizes.messageCharacters)
    })
  )

  it.effect("reads each page once after a restart, even if that takes longer than a batch may", () =>
    Effect.gen(function* () {
      const settings = withLimits({ ...sizes, readAhead: 2 })
      const cluster = yield* TestCluster.start(totalOrder.layer, { nodes: 1, speed: 5_000, settings })
      for (const key of Array.range(1, 20)) {
        yield* atOnce([transact(cluster, ["w", key, value])])
      }
      yield* cluster.restart("n0")
      const before = cluster.sent.length
      yield* atOnce([transact(cluster, ["r", 1, null])])
      yield* atOnce([transact(cluster, ["r", 1, null])])
      yield* TestClock.adjust("50 seconds")
      const [reply] = yield* atOnce([transact(cluster, ["r", 20, null])])
      assert.deepStrictEqual<unknown>(reply!.txn, [["r", 20, value]])
      assert.isBelow(charactersOf(cluster.sent.slice(before).filter(({ dest }) => dest === "n0")), 30 * value.length)
    })
  )
})

describe("`datomic`", () => {
  it.effect("refuses only the transaction of a batch whose list is too long for the store", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const peer: TestPeer = (message) =>
        charactersOf([message]) > 1_000
          ? Effect.succeed({ type: "error", code: 12, text: "long" })
          : store.peer(message)
      const cluster = yield* TestCluster.start(datomic.layer, { nodes: 1, peers: { "lww-kv": peer } })
      const elements = ["a", "b", "x".repeat(1_000), "c"]
      const replies = yield* atOnce(elements.map((element) => transact(cluster, ["append", 1, element])))
      assert.deepStrictEqual(
        replies.map(({ code }) => code),
        [undefined, undefined, 12, undefined]
      )
    })
  )

  it.effect("gets over a lost write if the store answers more slowly than calls are repeated", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      let calls = 0
      const peer: TestPeer = (message) =>
        calls++ === 0 ? Effect.succeed(undefined) : Effect.delay(store.peer(message), "400 millis")
      const cluster = yield* TestCluster.start(datomic.layer, { nodes: 1, peers: { "lww-kv": peer } })
      const [reply] = yield* atOnce([transact(cluster, ["append", 1, 0])])
      assert.strictEqual(reply!.type, "txn_ok")
    })
  )

  it.effect("limits its cache by length", () =>
    Effect.gen(function* () {
      const settings = withLimits({ messageCharacters: 100 })
      const cluster = yield* TestCluster.start(datomic.layer, { nodes: 1, settings })
      const reads = () => cluster.stores["lww-kv"].requests.filter(({ type }) => type === "read").length
      // The leaves of these keys are cached, until a long list displaces them.
      yield* atOnce([transact(cluster, ...Array.makeBy(20, (key) => ["append", key, 0]))])
      const readAll = atOnce([transact(cluster, ...Array.makeBy(20, (key) => ["r", key, null]))])
      yield* readAll
      assert.strictEqual(reads(), 0)
      yield* atOnce([transact(cluster, ["append", 0, "x".repeat(10_000)])])
      yield* readAll
      assert.isAbove(reads(), 0)
    })
  )
})
