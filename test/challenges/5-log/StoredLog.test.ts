import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { layer } from "../../../src/challenges/5-log/sharded.ts"
import { KeyDoesNotExist } from "../../../src/protocol/RpcError.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { fromStore, LinKv } from "../../../src/services/kv/Kv.ts"
import { Reconnections } from "../../../src/services/kv/Store.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** A store whose client has a bug. */
const broken = fromStore("lin-kv", {
  read: () => Effect.fail(new KeyDoesNotExist({ text: "key does not exist" })),
  write: () => Effect.die(new Error("a bug")),
  cas: () => Effect.die(new Error("a bug"))
})

describe("StoredLog", () => {
  it.effect("fails waiting commits if their batch dies", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(Layer.provide(layer, Layer.succeed(LinKv, broken)), { nodes: 1 })
      isError(yield* cluster.ask("n0", { type: "commit_offsets", offsets: { a: 1 } }), 13, "a bug")
    })
  )

  it.effect("continues from the segments in the store after a reconnection, and stores a lost commit again", () =>
    Effect.gen(function* () {
      let reconnections = 0
      const settings = Layer.succeed(Reconnections, () => reconnections)
      const cluster = yield* TestCluster.start(layer, { nodes: 1, settings })
      const { values } = cluster.stores["lin-kv"]
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "kept" })
      yield* cluster.call("n0", Kafka.send, { key: "k", msg: "lost" })
      yield* cluster.call("n0", Kafka.commit_offsets, { offsets: { k: 0 } })

      assert.isTrue(values.delete(`"segment 1 of n0"`) && values.delete(`"segment 2 of n0"`))
      reconnections += 1
      yield* cluster.call("n0", Kafka.commit_offsets, { offsets: { k: 0 } })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.send, { key: "k", msg: "new" }), { offset: 1 })

      yield* cluster.restart("n0")
      const { msgs } = yield* cluster.call("n0", Kafka.poll, { offsets: { k: 0 } })
      assert.deepStrictEqual(msgs, {
        k: [
          [0, "kept"],
          [1, "new"]
        ]
      })
      assert.deepStrictEqual(yield* cluster.call("n0", Kafka.list_committed_offsets, { keys: ["k"] }), {
        offsets: { k: 0 }
      })
    })
  )
})
