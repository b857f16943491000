/** A node that restarts without a disk recovers its logs from its peers. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as replicated from "../../../src/challenges/5-log/alternatives/replicated.ts"
import * as leaderless from "../../../src/challenges/5-log/leaderless.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { keyOf } from "../../support/challenges/5-log/keyOf.ts"

const key = keyOf("n0", ["n0", "n1", "n2"])

const send = (cluster: TestCluster.TestCluster, id: string, msg: string) => cluster.ask(id, { type: "send", key, msg })

const poll = (cluster: TestCluster.TestCluster, id: string) =>
  Effect.map(cluster.call(id, Kafka.poll, { offsets: { [key]: 0 } }), ({ msgs }) =>
    (msgs[key] ?? []).map(([, msg]) => msg)
  )

describe("a restarted owner of `replicated`", () => {
  it.effect("assigns no offset while a peer that holds its records is out of reach, with `memory` too", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(replicated.layer, { nodes: 3 })
      yield* Effect.all([
        TestClock.adjust("1 second"),
        cluster.isolate("n2"),
        send(cluster, "n0", "old"),
        TestClock.adjust("100 millis")
      ])
      yield* Effect.all([cluster.crash("n0"), cluster.heal, cluster.isolate("n1"), cluster.restart("n0")])
      yield* TestClock.adjust("5 seconds")
      isError(yield* send(cluster, "n0", "too early"), 11, "just started")

      yield* Effect.all([
        cluster.heal,
        TestClock.adjust("2 seconds"),
        send(cluster, "n0", "new"),
        TestClock.adjust("1 second")
      ])
      assert.deepStrictEqual(yield* poll(cluster, "n2"), ["old", "new"])
    })
  )

  it.effect("is not overtaken by a record that waited behind a gap at a peer", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(replicated.layer, { nodes: 3 })
      yield* TestClock.adjust("1 second")
      // Only n1 receives A, and only n2 receives B.
      yield* Effect.all([cluster.isolate("n2"), send(cluster, "n0", "A"), TestClock.adjust("60 millis"), cluster.heal])
      yield* Effect.all([
        cluster.isolate("n1"),
        send(cluster, "n0", "B"),
        TestClock.adjust("60 millis"),
        cluster.crash("n0")
      ])
      yield* Effect.all([cluster.heal, cluster.cut("n1", "n2"), cluster.restart("n0"), send(cluster, "n0", "C")])
      assert.deepStrictEqual(yield* poll(cluster, "n0"), ["A", "C"])

      yield* Effect.andThen(cluster.heal, TestClock.adjust("10 seconds"))
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* poll(cluster, id), ["A", "C"])
      }
    })
  )
})

describe("a node of `leaderless`", () => {
  it.effect("shows a record that it showed before its restart, with the durability `replicated`", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(leaderless.layer, { durability: "replicated", latency: "20 millis" })
      yield* TestClock.adjust("1 second")
      yield* Effect.forkChild(cluster.node("n1").ask({ type: "send", key, msg: "A" }))
      // n0 shows the record by its own clock, and crashes before it has sent that clock as a watermark.
      while ((yield* poll(cluster, "n0")).length === 0) {
        yield* TestClock.adjust("1 millis")
      }
      yield* Effect.all([cluster.crash("n0"), TestClock.adjust("1 second"), cluster.restart("n0")])
      assert.deepStrictEqual(yield* poll(cluster, "n0"), ["A"])
    })
  )

  it.effect("accepts sends after its restart, although a peer has reported a record and then failed", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(leaderless.layer, { nodes: 3 })
      yield* Effect.all([TestClock.adjust("1 second"), cluster.crash("n0"), cluster.cut("n1", "n2")])
      yield* Effect.andThen(send(cluster, "n1", "x".repeat(10_000)), TestClock.adjust("1 second"))
      // n1 offers the long record in its report, but none of its messages with that record arrives.
      yield* cluster.lose(({ body, src }) => src === "n1" && JSON.stringify(body).length > 10_000)
      yield* Effect.all([cluster.restart("n0"), cluster.crash("n1"), TestClock.adjust("5 seconds")])
      assert.include(yield* send(cluster, "n0", "new"), { type: "send_ok" })
    })
  )

  it.effect("learns from its peers that a view has settled, although no further record arrives", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(leaderless.layer, { nodes: 7 })
      yield* TestClock.adjust("1 second")
      // Only n1 receives the view of n6 in time, and it has no new item with which to pass on that the view has settled.
      yield* Effect.all([
        cluster.isolate("n6"),
        cluster.restart("n3"),
        send(cluster, "n3", "A"),
        TestClock.adjust("3 seconds")
      ])
      yield* Effect.all([cluster.heal, cluster.lose(({ dest, src }) => src === "n6" && dest !== "n1")])
      yield* TestClock.adjust("8 seconds")
      yield* Effect.andThen(cluster.heal, TestClock.adjust("10 seconds"))
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* poll(cluster, id), ["A"], id)
      }
    })
  )
})

describe("two records of `leaderless` that get one offset after overlapping restarts", () => {
  it.effect.each([
    ["a", "b"],
    ["b", "a"]
  ])("both reach all nodes, in one order, if %s is sent before %s", ([before, after]) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(leaderless.layer, { nodes: 3 })
      yield* TestClock.adjust("1 second")
      const { offset } = yield* send(cluster, "n0", before)
      yield* Effect.all([TestClock.adjust("1 second"), cluster.isolate("n2"), cluster.crash("n0"), cluster.crash("n1")])
      yield* Effect.all([cluster.restart("n0"), cluster.restart("n1"), TestClock.adjust("2 seconds")])
      assert.deepInclude(yield* send(cluster, "n0", after), { offset })

      yield* Effect.andThen(cluster.heal, TestClock.adjust("10 seconds"))
      for (const id of cluster.nodeIds) {
        assert.deepStrictEqual(yield* poll(cluster, id), ["a", "b"])
      }
    })
  )
})
