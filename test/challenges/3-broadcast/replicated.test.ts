import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { challenge3b } from "../../../src/challenges/3-broadcast/challenge.ts"
import { layer } from "../../../src/challenges/3-broadcast/replicated.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { frame } from "../../../src/services/storage/LogFormat.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { read, startInLine } from "../../support/challenges/3-broadcast/line.ts"

describe("replicated broadcast", () => {
  it.effect("brings every value to every node, despite lost messages and a restart", () =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer, { nodes: 3, latency: "100 millis" })

      // A value travels along the topology n0 - n1 - n2, one hop in 100 ms.
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* TestClock.adjust("100 millis")
      assert.deepStrictEqual([yield* read(cluster, "n1"), yield* read(cluster, "n2")], [[1], []])
      yield* TestClock.adjust("100 millis")
      assert.deepStrictEqual(yield* read(cluster, "n2"), [1])

      // A node that is cut off still accepts values, but all its messages are lost.
      yield* cluster.isolate("n2")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 2 })
      yield* cluster.call("n2", Broadcast.broadcast, { message: 3 })
      yield* TestClock.adjust("5 seconds")
      assert.sameMembers(yield* read(cluster, "n2"), [1, 3])

      // Another node restarts with empty memory. Once the network heals, anti-entropy repairs both.
      yield* cluster.restart("n0")
      yield* cluster.heal
      yield* TestClock.adjust("15 seconds")
      for (const id of cluster.nodeIds) {
        assert.sameMembers(yield* read(cluster, id), [1, 2, 3])
      }
    })
  )

  it.effect("with `synced`, keeps an acknowledged value that no other node has received", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "synced" })
      yield* cluster.isolate("n0")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* read(cluster, "n0"), [1])
    })
  )

  it.effect("with `replicated`, neither acknowledges nor shows a value until a second node has it", () =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer, { durability: "replicated" })
      const broadcast = cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* cluster.isolate("n0")
      assert.strictEqual((yield* Effect.flip(broadcast))._tag, "Timeout")
      assert.strictEqual((yield* Effect.flip(broadcast))._tag, "Timeout", "the value is known by now, but not safe")
      assert.strictEqual((yield* Effect.flip(read(cluster, "n0")))._tag, "Timeout")
      yield* cluster.heal
      yield* broadcast
      assert.deepStrictEqual(yield* read(cluster, "n1"), [1])
    })
  )

  it.effect("does not send a value again that it knows already", () =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer)
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      const { length } = cluster.sent
      yield* cluster.call("n1", Broadcast.broadcast, { message: 1 })
      assert.lengthOf(cluster.sent, length)
    })
  )

  it.effect("opens a disk that holds 1e16, and treats that as the number that a client sends", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "synced" })
      yield* cluster.crash("n0")
      const stored = '{"node":"n0","incarnation":-3000000000000000,"first":0,"items":[1,10000000000000000,2]}'
      cluster.disk("n0").write("broadcast.log", frame([stored]))
      yield* cluster.restart("n0")
      yield* TestClock.adjust("10 seconds")
      yield* cluster.ask("n1", '{"type":"broadcast","message":1e16}')
      assert.deepStrictEqual(yield* read(cluster, "n1"), [1, 1e16, 2])
    })
  )
})

describe("a broadcast that follows Maelstrom's topology", () => {
  it.effect.each(["replicated", "flood"])("sends to all peers until a topology arrives: %s", (name) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(challenge3b.strategies[name]!.layer, { nodes: 3, latency: "10 millis" })
      yield* TestClock.adjust("5 seconds")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 1 })
      yield* TestClock.adjust("10 millis")
      assert.deepStrictEqual([yield* read(cluster, "n1"), yield* read(cluster, "n2")], [[1], [1]])
    })
  )
})
