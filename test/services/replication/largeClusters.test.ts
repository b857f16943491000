import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as broadcast from "../../../src/challenges/3-broadcast/replicated.ts"
import * as registers from "../../../src/challenges/6-transactions/replicated.ts"
import { Broadcast, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { Flush, Topology } from "../../../src/replication.ts"
import type { Reported } from "../../../src/services/replication/replica/Gossip.ts"
import { packedCauses } from "../../../src/services/replication/shell/PackedCauses.ts"
import { atRate } from "../../support/services/load.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

const direct = Layer.provide(broadcast.base, [Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])

describe("in a large cluster", () => {
  it.effect("a push has all counts for one peer only, and still reveals the loss of the push before it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(direct, { nodes: 10 })
      yield* Effect.andThen(TestClock.adjust("10 seconds"), cluster.isolate("n1"))
      const before = cluster.sent.length
      yield* cluster.call("n1", Broadcast.broadcast, { message: 1 })
      const pushes = cluster.sent.slice(before)
      assert.lengthOf(pushes, 9)
      assert.lengthOf(
        pushes.filter(({ body }) => (body["have"] as Array<number>).length > 1),
        1
      )

      yield* cluster.heal
      yield* cluster.call("n1", Broadcast.broadcast, { message: 2 })
      yield* TestClock.adjust("400 millis")
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* cluster.call(id, Broadcast.read, {}), { messages: [1, 2] })
      }
    })
  )

  it.effect("transactions arrive although no message spells out a cause", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(registers.layer, { nodes: 10 })
      yield* atRate(10, "100 millis", (index) => cluster.node(`n${index}`).ask({ type: "txn", txn: [["w", 0, index]] }))
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* cluster.call("n1", Txn.txn, { txn: [["r", 0, null]] }), { txn: [["r", 0, 9]] })
      assert.notInclude(JSON.stringify(cluster.sent), `"after":[[`)
    })
  )

  it("packed items are restored exactly, even those that only look as if they had causes", () => {
    const reported: Reported = [
      ["n0", 70, 5],
      ["n1", 80, 9]
    ]
    const cause = ["n1", 80, 7]
    const odd = [["n1", 79, 7], ["n1", 80, 0.1], ["n1", 80, "7"], [...cause, 0], 7, null]
    const items = [
      { after: [cause, ["n0", 70, 6]], at: 1 },
      ...odd.map((other) => ({ after: [cause, other] })),
      { after: 1 },
      null
    ]
    const packed = packedCauses.pack([0, 0, items], reported)
    assert.deepStrictEqual(packed[3]!.flat(), [1, 2, 0, -1])
    assert.strictEqual(JSON.stringify(packedCauses.unpack(packed, reported)), JSON.stringify(items))
  })
})
