import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Random } from "effect"
import { TestClock } from "effect/testing"
import { challenge3b } from "../../../../src/challenges/3-broadcast/challenge.ts"
import { Broadcast } from "../../../../src/protocol.ts"
import type { TestCluster } from "../../../support/services/TestCluster.ts"
import { read, startInLine } from "../../../support/challenges/3-broadcast/line.ts"

/** Three nodes in a line, of which n0 has received the value 7. */
const start = Effect.fnUntraced(function* (name: string, lost: (src: string, dest: string) => boolean = () => false) {
  const cluster = yield* startInLine(challenge3b.strategies[name]!.layer, { nodes: 3 })
  yield* cluster.lose(({ dest, src }) => lost(src, dest))
  yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
  return cluster
})

const count = (cluster: TestCluster, type: string, from: string, to: string) =>
  cluster.sent.filter(({ body, dest, src }) => body.type === type && src === from && dest === to).length

describe("a published design of broadcast", () => {
  it.effect("repeats a value every second until a neighbour acknowledges it: acked-flood", () =>
    Effect.gen(function* () {
      const cluster = yield* start("acked-flood", (src) => src === "n1")
      yield* TestClock.adjust("3500 millis")
      assert.strictEqual(count(cluster, "tell", "n0", "n1"), 4)
      yield* cluster.heal
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual([count(cluster, "tell", "n0", "n1"), count(cluster, "tell", "n0", "n2")], [5, 0])
    })
  )

  it.effect("floods a value at once, and syncs only with neighbours every second: flood-sync", () =>
    Effect.gen(function* () {
      const cluster = yield* start("flood-sync")
      yield* TestClock.adjust("100 millis")
      assert.deepStrictEqual(yield* read(cluster, "n2"), [7])
      yield* TestClock.adjust("3400 millis")
      assert.deepStrictEqual([count(cluster, "tell", "n0", "n1"), count(cluster, "tell", "n0", "n2")], [1 + 3, 0])
    })
  )

  it.effect("forwards each value from its backup, and acknowledges a sync every three seconds: primary-backup", () =>
    Effect.gen(function* () {
      const cluster = yield* start("primary-backup")
      yield* TestClock.adjust("100 millis")
      const backup = cluster.sent.find(({ body }) => body.type === "entrust")!.dest
      assert.strictEqual(count(cluster, "tell", backup, backup === "n1" ? "n2" : "n1"), 1)
      yield* TestClock.adjust("9400 millis")
      assert.deepStrictEqual([count(cluster, "sync", "n0", "n2"), count(cluster, "sync_ok", "n2", "n0")], [3, 3])
    })
  )

  it.effect("sends batches on a timer of 250 to 750 ms that differs between nodes: jittered-batches", () =>
    Effect.gen(function* () {
      const cluster = yield* start("jittered-batches")
      for (const message of Array.range(10, 69)) {
        yield* cluster.call("n0", Broadcast.broadcast, { message })
        yield* cluster.call("n2", Broadcast.broadcast, { message: -message })
        yield* TestClock.adjust("100 millis")
      }
      const batches = ["n0", "n2"].map((id) => count(cluster, "tell", id, "n1"))
      assert.isTrue(
        batches.every((sent) => sent >= 6_000 / 750 && sent <= 6_000 / 250),
        batches.join()
      )
      assert.notStrictEqual(batches[0], batches[1])
    }).pipe(Random.withSeed(1))
  )
})
