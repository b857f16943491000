import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../src/challenges/5-log/sharded.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { keyOf } from "../../support/challenges/5-log/keyOf.ts"
import { atOnce, atRate, withLimits } from "../../support/services/load.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** Each link carries ten `long` records a second. */
const slowLinks = { speed: 52_500, latency: "5 millis" } as const
const long = "x".repeat(5_000)

/** Sends a record to a log that n0 owns. */
const send = (cluster: TestCluster.TestCluster, id: string, msg: unknown) =>
  cluster.node(id).ask({ type: "send", key: keyOf("n0", cluster.nodeIds), msg })

const failures = (replies: ReadonlyArray<{ readonly type: string }>) => replies.filter(({ type }) => type === "error")

const creates = (cluster: TestCluster.TestCluster) => cluster.sent.filter(({ body }) => body.type === "cas")

describe("a sharded log under load", () => {
  it.effect("recovers from an outage of the store on links that carry twice the load", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { ...slowLinks, nodes: 3 })
      yield* cluster.isolate("lin-kv")
      yield* Effect.forkChild(Effect.delay(cluster.heal, "5 seconds"))
      const replies = yield* atRate(70, "200 millis", (index) => send(cluster, `n${index % 3}`, long))
      assert.isEmpty(failures(replies.slice(50)))
    })
  )

  it.effect("stores long records beside a writer of short ones", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, slowLinks)
      yield* cluster.cut("n0", "n1")
      const replies = yield* atRate(160, "40 millis", (index) =>
        index % 5 === 0 ? send(cluster, "n0", long) : send(cluster, "n1", index)
      )
      assert.isEmpty(failures(replies))
    })
  )

  it.effect("takes as much load from two writers as fits into one segment in each round trip", () =>
    Effect.gen(function* () {
      const settings = withLimits({ batchRequests: 2 })
      const cluster = yield* TestCluster.start(layer, { latency: "100 millis", settings })
      yield* cluster.cut("n0", "n1")
      assert.isEmpty(failures(yield* atRate(80, "100 millis", (index) => send(cluster, `n${index % 2}`, index))))
    })
  )

  it.effect("answers the first sends of a burst that is too long for the link", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { ...slowLinks, nodes: 1 })
      const replies = yield* atOnce(Array.makeBy(50, () => send(cluster, "n0", long)))
      assert.isEmpty(failures(replies.slice(0, 30)))
    })
  )

  it.effect("is left to an owner whose link to the store is busy", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { speed: 100_000 })
      const burst = Array.makeBy(50, () => send(cluster, "n0", long))
      assert.isEmpty(failures(yield* atOnce([...burst, Effect.delay(send(cluster, "n1", "short"), "200 millis")])))
      assert.isEmpty(cluster.sent.filter(({ body, src }) => src === "n1" && String(body.key).endsWith("of n0")))
    })
  )

  it.effect("does not store a send that timed out before its turn", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1 })
      const key = keyOf("n0", cluster.nodeIds)
      yield* cluster.isolate("lin-kv")
      const replies = yield* atRate(2, "100 millis", (index) => send(cluster, "n0", ["in flight", "queued"][index]))
      assert.lengthOf(failures(replies), 2)
      yield* Effect.andThen(cluster.heal, TestClock.adjust("3 seconds"))
      const { msgs } = yield* cluster.call("n0", Kafka.poll, { offsets: { [key]: 0 } })
      assert.deepStrictEqual(msgs, { [key]: [[0, "in flight"]] })
    })
  )

  it.effect("does not send a segment again while it is crossing a slow link", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { speed: 10_000, nodes: 1 })
      assert.isEmpty(failures(yield* atOnce([send(cluster, "n0", long)])))
      assert.lengthOf(creates(cluster), 1)
    })
  )
})
