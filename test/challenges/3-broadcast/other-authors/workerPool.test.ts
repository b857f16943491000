import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/3-broadcast/other-authors/workerPool.ts"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import { read, startInLine } from "../../../support/challenges/3-broadcast/line.ts"

describe("the worker pool", () => {
  it.effect("repeats a message after its timeout and a jittered delay, until it is acknowledged", () =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer)
      const tells = () => cluster.sent.filter(({ body }) => body.type === "tell").length
      yield* cluster.cut("n0", "n1")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
      yield* TestClock.adjust("490 millis")
      assert.strictEqual(tells(), 1)
      yield* cluster.heal
      yield* TestClock.adjust("220 millis")
      assert.deepStrictEqual(yield* read(cluster, "n1"), [7])
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual(tells(), 2)
    })
  )

  it.effect("serves a neighbour although more messages wait for another one than there are workers", () =>
    Effect.gen(function* () {
      const cluster = yield* startInLine(layer, { nodes: 3 })
      yield* cluster.cut("n1", "n0")
      for (let message = 0; message < 50; message++) {
        yield* cluster.call("n1", Broadcast.broadcast, { message })
      }
      yield* TestClock.adjust("300 millis")
      assert.lengthOf(yield* read(cluster, "n2"), 50)
    })
  )
})
