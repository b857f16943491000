import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/2-unique-ids/other-authors/sequential.ts"
import * as TestNode from "../../../support/services/TestNode.ts"
import * as TestStore from "../../../support/services/TestStore.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import { withTime } from "../../../support/services/settle.ts"
import { UniqueIds } from "../../../../src/protocol/WorkloadCalls.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"

const nodeIds = ["n1", "n2", "n3"]

/** Three nodes over one store that takes some milliseconds for everything. */
const cluster = Effect.fnUntraced(function* (peer: TestPeer) {
  return yield* Effect.forEach(nodeIds, (id) => TestNode.start(layer, { id, nodeIds, peers: { "lin-kv": peer } }))
})

describe("unique ids by sequence", () => {
  it.effect("are 0, 1, 2, … in the order of the requests", () =>
    Effect.gen(function* () {
      const nodes = yield* cluster(TestStore.make().peer)
      for (let i = 0; i < 12; i++) {
        assert.strictEqual((yield* nodes[i % 3]!.ask({ type: "generate" })).id, i)
      }
    })
  )

  it.effect("have neither gaps nor duplicates when all nodes are asked at once", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const nodes = yield* cluster((message) => Effect.delay(store.peer(message), 2))
      const asking = yield* Effect.forEach(
        Array.from({ length: 15 }, (_, i) => nodes[i % 3]!),
        (node) => Effect.forkChild(node.ask({ type: "generate" }), { startImmediately: true })
      )
      yield* TestClock.adjust("5 seconds")
      const replies = yield* Fiber.joinAll(asking)
      assert.deepStrictEqual(
        replies.map(({ id }) => id as number).toSorted((a, b) => a - b),
        Array.from({ length: 15 }, (_, i) => i)
      )
      assert.isAbove(store.conflicts(), 0, "they did get in each other's way")
    })
  )

  it.effect("fail with an error instead of risking a duplicate if the store stops replying", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const [node] = yield* cluster((message) =>
        Effect.map(store.peer(message), (reply) => (message.body.type === "cas" ? undefined : reply))
      )
      const asking = yield* Effect.forkChild(node!.ask({ type: "generate" }), { startImmediately: true })
      yield* TestClock.adjust("5 seconds")
      assert.deepInclude(yield* Fiber.join(asking), { type: "error", code: 0 })
    })
  )

  it.effect("are given to all concurrent clients", () =>
    Effect.gen(function* () {
      const { node, nodeIds } = yield* TestCluster.start(layer, { nodes: 3, latency: "1 millis" })
      const asked = Array.from({ length: 300 }, (_, index) => node(nodeIds[index % 3]!).call(UniqueIds.generate, {}))
      const ids = yield* withTime(Effect.all(asked, { concurrency: "unbounded" }))
      assert.deepStrictEqual(
        ids.map(({ id }) => Number(id)).toSorted((a, b) => a - b),
        Array.from({ length: 300 }, (_, id) => id)
      )
    })
  )
})
