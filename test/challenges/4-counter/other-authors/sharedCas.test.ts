import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as sharedCas from "../../../../src/challenges/4-counter/other-authors/sharedCas.ts"
import { Counter } from "../../../../src/protocol/WorkloadCalls.ts"
import { isError } from "../../../support/services/replies.ts"
import { withTime } from "../../../support/services/settle.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestNode from "../../../support/services/TestNode.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

describe("a counter in one shared key", () => {
  it.effect("fails indefinitely if the store refuses an addition that the nodes have counted", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharedCas.layer("grow-only"))
      cluster.stores["seq-kv"].values.clear()
      const error = yield* Effect.flip(cluster.call("n0", Counter.add, { delta: 1 }))
      assert.isFalse(error.definite)
    })
  )

  it.effect("answers every addition with a timeout after four seconds while the store is silent", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharedCas.layer("grow-only"), { nodes: 1 })
      yield* cluster.isolate("seq-kv")
      const add = cluster.node("n0").ask({ type: "add", delta: 1 })
      const replies = yield* withTime(Effect.all([add, add, add], { concurrency: "unbounded" }), "4100 millis")
      replies.forEach((reply) => isError(reply, 0, "."))
    })
  )

  it.effect("sends an addition again to a peer that has refused it, until the peer accepts it", () =>
    Effect.gen(function* () {
      const replies = [{ type: "error", code: 11 }, { type: "count_ok" }]
      const node = yield* TestNode.start(sharedCas.layer("grow-only"), {
        id: "n0",
        nodeIds: ["n0", "n1"],
        peers: { n1: () => Effect.sync(() => replies.shift()), "seq-kv": TestStore.make().peer }
      })
      yield* node.call(Counter.add, { delta: 1 })
      yield* TestClock.adjust("10 seconds")
      assert.strictEqual(node.sent.filter(({ dest }) => dest === "n1").length, 2)
    })
  )
})
