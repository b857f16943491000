import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { heapBytesOf, LogCapacity } from "../../../src/services/storage/LogCapacity.ts"
import { Storage, type StorageLog } from "../../../src/index.ts"
import * as TestDisk from "../../support/services/TestDisk.ts"

/** Opens the log in a process whose capacity is that many records like `record`. */
const life = <A, E>(
  disk: TestDisk.TestDisk,
  [count, record]: readonly [number, Schema.Json],
  work: (log: StorageLog<Schema.Json>) => Effect.Effect<A, E>
) =>
  Storage.use((storage) => storage.open("items", Schema.Json)).pipe(
    Effect.flatMap(({ log, recovered }) => Effect.map(work(log), (result) => ({ recovered, result }))),
    Effect.scoped,
    Effect.provide(disk.storage()),
    Effect.provideService(LogCapacity, count * heapBytesOf(record))
  )

/** Appends a record several times, and returns whether each was acknowledged. */
const append = (record: Schema.Json, times: number) => (log: StorageLog<Schema.Json>) =>
  Effect.replicateEffect(Effect.isSuccess(Effect.suspend(() => (log.append(record), log.sync))), times)

const records = { numbers: 7, "long strings": "x".repeat(500), "wide strings": "語", lists: [[], { a: [1, ","] }] }

describe.each(Object.entries(records))("a log of %s", (_, record) => {
  it.effect("acknowledges records up to its capacity and no further, across restarts", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      assert.deepStrictEqual((yield* life(disk, [5, record], append(record, 3))).result, [true, true, true])
      assert.deepStrictEqual((yield* life(disk, [5, record], append(record, 4))).result, [true, true, false, false])
      const larger = yield* life(disk, [6, record], append(record, 2))
      assert.deepStrictEqual(larger, { recovered: Array(5).fill(record), result: [true, false] })
    })
  )

  it.effect("opens beyond its capacity, and takes records again after a smaller checkpoint", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      yield* life(disk, [9, record], append(record, 9))
      const { recovered, result } = yield* life(disk, [2, record], (log) =>
        Effect.andThen(log.replace([record]), append(record, 2)(log))
      )
      assert.deepStrictEqual([recovered.length, result], [9, [true, false]])
    })
  )

  it.effect("keeps its records if a checkpoint is beyond its capacity, and names the remedy", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      yield* life(disk, [2, record], append(record, 1))
      const { result } = yield* life(disk, [2, record], (log) => Effect.flip(log.replace(Array(3).fill(record))))
      assert.match(result.text, /items\.log is full.*--max-old-space-size/)
      assert.deepStrictEqual((yield* life(disk, [2, record], () => Effect.void)).recovered, [record])
    })
  )
})
