import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { Storage } from "../../../src/services/storage/Storage.ts"
import { settle } from "../../support/services/settle.ts"
import * as TestDisk from "../../support/services/TestDisk.ts"

/** The bytes on the heap that survive a garbage collection. */
const liveBytes = () => {
  setFlagsFromString("--expose-gc")
  runInNewContext("gc")()
  return process.memoryUsage().heapUsed
}

describe("a log on a disk that hangs", () => {
  it.effect("keeps nothing for the syncs that have given up, and completes a later one", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      const open = Effect.flatMap(Storage, (storage) => storage.open("numbers", Schema.Int))
      const { log } = yield* Effect.provide(open, yield* Layer.build(disk.storage()))
      disk.letSyncs("hang")
      log.append(7)
      const giveUp = Effect.flatMap(Effect.forkChild(log.sync, { startImmediately: true }), Fiber.interrupt)
      yield* Effect.andThen(giveUp, settle)

      const before = liveBytes()
      yield* Effect.replicateEffect(giveUp, 100_000, { discard: true })
      // A request for each of these syncs would take more than 10 MB.
      assert.isBelow(liveBytes() - before, 3_000_000)

      log.append(8)
      disk.letSyncs("succeed")
      yield* log.sync
      disk.crash()
      assert.deepStrictEqual((yield* Effect.provide(open, disk.storage())).recovered, [7, 8])
    })
  )
})
