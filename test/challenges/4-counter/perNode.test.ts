import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import * as perNode from "../../../src/challenges/4-counter/perNode.ts"
import type { StoredTotal } from "../../../src/challenges/4-counter/StoredTotal.ts"
import { Counter } from "../../../src/protocol/WorkloadCalls.ts"
import type { TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { isError } from "../../support/services/replies.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestStore from "../../support/services/TestStore.ts"

const layer = perNode.layer("grow-only")

const readAll = (cluster: TestCluster.TestCluster) =>
  Effect.forEach(cluster.nodeIds, (id) => Effect.map(cluster.call(id, Counter.read, {}), ({ value }) => value))

const typesOfN0 = (messages: TestCluster.TestCluster["sent"]) =>
  messages.flatMap(({ body, src }) => (src === "n0" ? [body.type] : []))

describe("a counter with one total per node", () => {
  it.effect("counts each addition once at all nodes, despite lost replies and a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3, latency: "5 millis" })
      yield* cluster.call("n0", Counter.add, { delta: 1 })

      // The store applies n1's write, but its replies are lost for a second on the test clock.
      yield* cluster.lose(({ dest }) => dest === "n1")
      const adding = yield* Effect.forkChild(cluster.node("n1").call(Counter.add, { delta: 20 }))
      yield* TestClock.adjust("1 second")
      assert.isUndefined(adding.pollUnsafe())
      yield* cluster.heal
      yield* withTime(Fiber.join(adding))

      yield* cluster.restart("n1")
      yield* cluster.call("n1", Counter.add, { delta: 300 })
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* readAll(cluster), [321, 321, 321])
    })
  )

  it.effect("writes again before it reads, if its last write is more than a second old", () =>
    Effect.gen(function* () {
      // The first round has just ended, and the next begins after 1.2 s at the earliest.
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.call("n0", Counter.add, { delta: 1 })
      const before = cluster.sent.length
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(typesOfN0(cluster.sent.slice(before)), ["cas", "read"])
    })
  )

  it.effect("measures the age of its last write from the request, because the reply may be late", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const peer: TestPeer = (message) =>
        Effect.tap(store.peer(message), Effect.sleep(JSON.stringify(message).includes('"total":7') ? 1_100 : 0))
      const cluster = yield* TestCluster.start(layer, { peers: { "seq-kv": peer } })
      const before = cluster.sent.length
      // The reply arrives less than a second before the next round begins.
      yield* cluster.call("n0", Counter.add, { delta: 7 })
      const afterAddition = cluster.sent.length
      yield* TestClock.adjust("900 millis")
      assert.notInclude(typesOfN0(cluster.sent.slice(before, afterAddition)), "read")
      assert.strictEqual(typesOfN0(cluster.sent.slice(afterAddition))[0], "cas")
    })
  )

  it.effect("keeps reading the other totals if each write takes longer than a client's addition may wait", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { latency: "2500 millis" })
      const error = yield* Effect.flip(cluster.call("n0", Counter.add, { delta: 1 }))
      assert.strictEqual(error._tag, "Timeout")
      yield* TestClock.adjust("30 seconds")
      assert.deepStrictEqual(yield* readAll(cluster), [1, 1])
    })
  )

  it.effect("starts on a clock that shows a fraction of a millisecond", () =>
    Effect.gen(function* () {
      yield* TestClock.adjust("1500 micros")
      const cluster = yield* TestCluster.start(layer, { nodes: 1 })
      yield* cluster.call("n0", Counter.add, { delta: 5 })
      assert.deepStrictEqual(yield* readAll(cluster), [5])
    })
  )

  it.effect("raises its version across a restart with a clock that is set back, so peers count its additions", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      const { values } = cluster.stores["seq-kv"]
      // The earlier incarnation took its versions from a clock that was an hour ahead.
      yield* cluster.crash("n1")
      values.set(`"n1"`, { ...(values.get(`"n1"`) as StoredTotal<number>), version: 3_600_000 })
      yield* TestClock.adjust("2 seconds")
      yield* cluster.restart("n1")
      yield* cluster.call("n1", Counter.add, { delta: 5 })
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* readAll(cluster), [5, 5])
    })
  )

  it.effect("does not go back if the store returns an older total of a peer", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      const { values } = cluster.stores["seq-kv"]
      const older = values.get(`"n1"`)
      yield* cluster.call("n1", Counter.add, { delta: 5 })
      yield* TestClock.adjust("2 seconds")
      yield* cluster.crash("n1")
      values.set(`"n1"`, older)
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(yield* cluster.call("n0", Counter.read, {}), { value: 5 })
    })
  )

  it.effect("does not take the write of another incarnation for its own, although the versions are equal", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1 })
      const { values } = cluster.stores["seq-kv"]
      const { incarnation, total, version } = values.get(`"n0"`) as StoredTotal<number>
      values.set(`"n0"`, { total, version: version + 1, incarnation: incarnation + 1 })
      isError(yield* cluster.ask("n0", { type: "add", delta: 5 }), 0, "not committed")
    })
  )
})

describe("while the store is silent", () => {
  it.effect("a starting node waits for the totals of its peers, for longer than a call's timeout", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer)
      yield* cluster.call("n1", Counter.add, { delta: 5 })
      yield* cluster.lose(({ body }) => body.type === "read" && body["key"] === "n1")
      yield* Effect.forkChild(Effect.delay(cluster.heal, "6 seconds"))
      yield* cluster.restart("n0")
      yield* TestClock.adjust("7 seconds")
      assert.deepStrictEqual(yield* readAll(cluster), [5, 5])
    })
  )

  it.effect("an addition times out before a client gives up, and other requests are answered at once", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1 })
      const node = cluster.node("n0")
      yield* cluster.isolate("seq-kv")
      isError(yield* withTime(node.ask({ type: "add", delta: 1 }), "4500 millis"), 0, "not committed")
      isError(yield* node.ask({ type: "add", delta: -1 }), 12, "grow-only")
      assert.deepStrictEqual(yield* node.call(Counter.read, {}), { value: 0 })
    })
  )
})
