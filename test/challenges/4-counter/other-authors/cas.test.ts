import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as cas from "../../../../src/challenges/4-counter/other-authors/cas.ts"
import { Counter } from "../../../../src/protocol/WorkloadCalls.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

describe("a counter in one key, by compare-and-set", () => {
  it.effect("needs no new name for each attempt that the store refuses, and counts the addition once", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      let refusals = 20
      const refusing: TestPeer = (message) =>
        message.body.type === "cas" && refusals-- > 0
          ? Effect.succeed({ type: "error", code: 11 })
          : store.peer(message)
      const cluster = yield* TestCluster.start(cas.layer("grow-only"), { nodes: 1, peers: { "seq-kv": refusing } })
      yield* cluster.call("n0", Counter.add, { delta: 3 })

      const attempts = cluster.sent.flatMap(({ body }) => (body.type === "cas" ? [JSON.stringify(body["to"])] : []))
      assert.lengthOf(attempts, 21)
      assert.strictEqual(new Set(attempts).size, 1)
      assert.deepStrictEqual(yield* cluster.call("n0", Counter.read, {}), { value: 3 })
    })
  )
})
