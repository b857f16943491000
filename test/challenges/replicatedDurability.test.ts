import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as log from "../../src/challenges/5-log/alternatives/replicated.ts"
import * as registers from "../../src/challenges/6-transactions/replicated.ts"
import { Kafka, Txn } from "../../src/protocol/WorkloadCalls.ts"
import { clockAhead } from "../support/services/clockAhead.ts"
import { isError } from "../support/services/replies.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import { keyOf } from "../support/challenges/5-log/keyOf.ts"

const durability = "replicated"

const withN1Ahead = (id: string) => Layer.provide(registers.layer, clockAhead(id === "n1" ? 60_000 : 0))

describe("with the durability `replicated`", () => {
  it.effect("a restarted owner assigns no offset while the only holder of its records is out of reach", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(log.layer, { nodes: 3, durability })
      const key = keyOf("n0", cluster.nodeIds)
      yield* TestClock.adjust("1 second")
      yield* cluster.isolate("n2")
      yield* cluster.call("n0", Kafka.send, { key, msg: "old" })
      yield* Effect.all([cluster.crash("n0"), cluster.heal, cluster.isolate("n1"), cluster.restart("n0")])
      yield* TestClock.adjust("5 seconds")
      isError(yield* cluster.ask("n0", { type: "send", key, msg: "too early" }), 11, "just started")

      yield* Effect.andThen(cluster.heal, TestClock.adjust("2 seconds"))
      yield* cluster.call("n0", Kafka.send, { key, msg: "new" })
      const { msgs } = yield* cluster.call("n0", Kafka.poll, { offsets: { [key]: 0 } })
      assert.deepStrictEqual(
        msgs[key]!.map(([, msg]) => msg),
        ["old", "new"]
      )
    })
  )

  it.effect("a write after a restart replaces the write before it, although a peer's clock is ahead", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(withN1Ahead, { durability, latency: "100 millis" })
      yield* cluster.call("n1", Txn.txn, { txn: [["w", 9, 1]] })
      yield* cluster.call("n0", Txn.txn, { txn: [["w", 1, 1]] })
      yield* cluster.restart("n0")
      yield* cluster.call("n0", Txn.txn, { txn: [["w", 1, 2]] })
      assert.deepStrictEqual(yield* cluster.call("n1", Txn.txn, { txn: [["r", 1, null]] }), { txn: [["r", 1, 2]] })
    })
  )

  it.effect("only the first of several rare writes waits for a peer that is down", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(registers.layer, { nodes: 3, durability })
      yield* Effect.andThen(TestClock.adjust("1 second"), cluster.crash("n0"))
      for (const value of Array.range(0, 11)) {
        const [waited] = yield* Effect.timed(cluster.call("n1", Txn.txn, { txn: [["w", 1, value]] }))
        assert.isBelow(Duration.toMillis(waited), value === 0 ? 1_100 : 100)
        yield* TestClock.adjust("5 seconds")
      }
    })
  )
})
