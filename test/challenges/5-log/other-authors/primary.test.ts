import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as primary from "../../../../src/challenges/5-log/other-authors/primary.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { LinKv } from "../../../../src/services/kv/Kv.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

describe("the primary", () => {
  it.effect("starts a log again if the store returns from a backup without it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(primary.layer(LinKv), { nodes: 1 })
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "lost" })
      cluster.stores["lin-kv"].values.clear()
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key: "k", msg: "new" }), { offset: 0 })
    })
  )

  it.effect("fails indefinitely if the store takes one offset of a commit and refuses another", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const refusing: TestPeer = (message) =>
        JSON.stringify(message.body).includes('"refused"')
          ? Effect.delay(Effect.succeed({ type: "error", code: 14, text: "no" }), "1 milli")
          : store.peer(message)
      const cluster = yield* TestCluster.start(primary.layer(LinKv), { nodes: 1, peers: { "lin-kv": refusing } })
      const error = yield* Effect.flip(cluster.call("n0", Kafka.commit_offsets, { offsets: { taken: 1, refused: 2 } }))
      const { offsets } = yield* cluster.call("n0", Kafka.list_committed_offsets, { keys: ["taken"] })
      assert.deepStrictEqual([offsets, error.definite], [{ taken: 1 }, false])
    })
  )
})
