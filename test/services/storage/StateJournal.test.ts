import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, MutableRef, Option, Schema } from "effect"
import { Durability } from "../../../src/services/Storage.ts"
import * as StateJournal from "../../../src/services/storage/StateJournal.ts"
import { settle } from "../settle.ts"
import * as TestDisk from "../TestDisk.ts"

/** A sum that is kept in a journal of additions, after a crash of the disk. */
const openSum = Effect.fnUntraced(function* (disk: TestDisk.TestDisk) {
  disk.crash()
  const sum = MutableRef.make(0)
  const add = (delta: number) => MutableRef.updateAndGet(sum, (before) => before + delta)
  const services = yield* Layer.build(Layer.merge(disk.storage(), Layer.succeed(Durability, "synced")))
  const journal = yield* Effect.provide(
    StateJournal.open("sum", Schema.Int, add, () => [sum.current]),
    services
  )
  return { journal, sum, add: (delta: number) => journal.appendIf(() => [add(delta), Option.some(delta)]) }
})

describe("the journal of a single node", () => {
  it.effect("records a change each time its effect runs, and not before", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      const { add, journal } = yield* openSum(disk)
      void add(100)
      yield* Effect.replicateEffect(add(1), 2)
      yield* journal.durable
      assert.strictEqual((yield* openSum(disk)).sum.current, 2)
    })
  )

  it.effect("stays small while its state does, and keeps every acknowledged change", () =>
    Effect.gen(function* () {
      const disk = TestDisk.make()
      const { add, journal } = yield* openSum(disk)
      for (let round = 0; round < 100; round++) {
        yield* Effect.replicateEffect(add(1), 170)
        yield* Effect.andThen(journal.durable, settle)
        // A thousand additions of two bytes each, one further round, and the frames.
        assert.isBelow(disk.size(), 3_000)
      }
      assert.strictEqual((yield* openSum(disk)).sum.current, 17_000)
    })
  )
})
