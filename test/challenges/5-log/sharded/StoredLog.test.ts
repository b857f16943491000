import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Latch, Layer } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/5-log/sharded.ts"
import { KeyDoesNotExist } from "../../../../src/protocol/RpcError.ts"
import { Kafka } from "../../../../src/protocol/WorkloadCalls.ts"
import { fromStore, LinKv } from "../../../../src/services/kv/Kv.ts"
import { Reconnections } from "../../../../src/services/kv/Store.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import { key } from "../../../support/challenges/5-log/owners.ts"
import { isError } from "../../../support/services/replies.ts"
import { withTime } from "../../../support/services/settle.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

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

  it.effect.each([
    { type: "poll", offsets: { [key]: 0 } },
    { type: "send", key, msg: "earlier" }
  ])("does not answer a poll with the round of a $type that began before the poll", (earlier) =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const repliesToN1 = yield* Latch.make(true)
      const peer: TestPeer = (message) =>
        Effect.tap(store.peer(message), message.src === "n1" ? repliesToN1.await : Effect.void)
      const cluster = yield* TestCluster.start(layer, { peers: { "lin-kv": peer } })
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n1", Kafka.send, { key, msg: "first" })

      yield* repliesToN1.close
      yield* Effect.andThen(Effect.forkChild(cluster.node("n1").ask(earlier)), TestClock.adjust("10 millis"))
      const { offset } = yield* cluster.call("n0", Kafka.send, { key, msg: "new" })
      const poll = yield* Effect.forkChild(cluster.node("n1").call(Kafka.poll, { offsets: { [key]: offset } }))
      yield* Effect.andThen(TestClock.adjust("10 millis"), repliesToN1.open)
      assert.deepStrictEqual(yield* withTime(Fiber.join(poll)), { msgs: { [key]: [[offset, "new"]] } })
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
