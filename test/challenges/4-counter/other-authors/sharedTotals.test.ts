import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/4-counter/other-authors/sharedTotals.ts"
import { Counter } from "../../../../src/protocol.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

describe("a counter with shared totals", () => {
  it.effect("reads an addition from the store while the nodes are cut off", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer("grow-only"))
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Counter.add, { delta: 3 })
      assert.deepStrictEqual(yield* cluster.call("n1", Counter.read, {}), { value: 3 })
    })
  )

  it.effect("prefers a shared total to an older one from the store", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const old = { type: "read_ok", value: { total: 0, version: 0, incarnation: 0 } }
      const stale: TestPeer = (message) => (message.body.type === "read" ? Effect.succeed(old) : store.peer(message))
      const cluster = yield* TestCluster.start(layer("grow-only"), { peers: { "seq-kv": stale } })
      yield* cluster.call("n0", Counter.add, { delta: 3 })
      assert.deepStrictEqual(yield* cluster.call("n1", Counter.read, {}), { value: 0 })
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* cluster.call("n1", Counter.read, {}), { value: 3 })
    })
  )
})
