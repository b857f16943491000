import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import { layer } from "../../../../src/challenges/3-broadcast/replicated.ts"
import { Durability, Storage, TestNode } from "../../../../src/index.ts"
import { Broadcast } from "../../../../src/protocol.ts"
import * as LogRecorder from "../../../support/services/LogRecorder.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"

/** Two replicas, of which n1 has just received a value from n0, and has no client. */
const withValue = Effect.fnUntraced(function* (syncs: "succeed" | "hang" | "fail" = "succeed") {
  const log = LogRecorder.make()
  const cluster = yield* TestCluster.start(layer, { durability: "synced", settings: log.layer })
  const disk = cluster.disk("n1")
  disk.letSyncs(syncs)
  const before = disk.appended()
  yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
  while (disk.appended() === before) {
    yield* TestClock.adjust("10 millis")
  }
  /** The values that the disk of n1 has after a crash. */
  const stored = Effect.gen(function* () {
    yield* cluster.isolate("n1")
    yield* cluster.restart("n1")
    return (yield* cluster.call("n1", Broadcast.read, {})).messages
  })
  return { disk, log, node: cluster.node("n1"), stored }
})

describe("a replica without clients", () => {
  it.effect("has its peer's item on its disk after a second", () =>
    Effect.gen(function* () {
      const { stored } = yield* withValue()
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* stored, [7])
    })
  )

  it.effect("stores that item when it stops", () =>
    Effect.gen(function* () {
      const { node, stored } = yield* withValue()
      yield* Effect.andThen(node.end, Fiber.join(node.program))
      assert.deepStrictEqual(yield* stored, [7])
    })
  )

  it.effect("stores nothing in a crash", () =>
    Effect.gen(function* () {
      const { stored } = yield* withValue()
      assert.deepStrictEqual(yield* stored, [])
    })
  )

  it.effect("leaves its disk alone while it is idle, and when it then stops", () =>
    Effect.gen(function* () {
      const { disk, node } = yield* withValue()
      yield* TestClock.adjust("3 seconds")
      const operations: Array<string> = []
      disk.inject((operation) => void operations.push(operation))
      yield* TestClock.adjust("1 minute")
      yield* Effect.andThen(node.end, Fiber.join(node.program))
      assert.deepStrictEqual(operations, ["close"])
    })
  )

  it.effect("stops although its disk hangs", () =>
    Effect.gen(function* () {
      const { node } = yield* withValue("hang")
      yield* Effect.andThen(node.end, TestClock.adjust("5 seconds"))
      assert.strictEqual(node.program.pollUnsafe()?._tag, "Success")
    })
  )

  it.effect("logs a failing disk once, and stores the item when the disk works again", () =>
    Effect.gen(function* () {
      const { disk, log, stored } = yield* withValue("fail")
      yield* TestClock.adjust("10 seconds")
      assert.lengthOf(
        log.entries.filter(({ text }) => text.includes("the disk failed")),
        1
      )
      disk.letSyncs("succeed")
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* stored, [7])
    })
  )
})

const startWith = (sync: Effect.Effect<void>) => {
  const log = { append: () => {}, replace: () => Effect.void, length: 0, sync }
  const storage = Layer.succeed(Storage, { open: () => Effect.succeed({ log, recovered: [] }) })
  return TestNode.start(Layer.provide(layer, [storage, Layer.succeed(Durability, "synced")]))
}

describe("a replica on a test's own storage", () => {
  it.effect("syncs at the end of the test, and not in a crash", () =>
    Effect.gen(function* () {
      let syncs = 0
      const restarted = Effect.flatMap(startWith(Effect.sync(() => void syncs++)), ({ restart }) => restart)
      const afterCrash = yield* Effect.scoped(Effect.map(restarted, () => syncs))
      assert.deepStrictEqual([afterCrash, syncs], [0, 1])
    })
  )

  it.effect("lets the test end although its last sync waits for the frozen clock", () =>
    Effect.map(Effect.isSuccess(Effect.scoped(startWith(Effect.sleep("1 second")))), assert.isTrue)
  )
})
