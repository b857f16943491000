/** Journals are bounded by size as well as by count. Small limits take the place of gigabytes here. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { find } from "../../src/challenges/registry.ts"
import { makeLimits, NodeLimits, type Sizes } from "../../src/services/shared/NodeLimits.ts"
import { isError } from "../support/services/replies.ts"
import { withTime } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const registers = {
  file: "transactions.log",
  write: (key: number, value: string) => ({ type: "txn", txn: [["w", key, value]] }),
  read: (key: number) => ({ type: "txn", txn: [["r", key, null]] }),
  valueOf: (reply: any) => reply.txn[0][2]
}

const long = (number: number) => String(number).padEnd(1_000, "x")

describe.each([
  { id: "6a", strategy: "local", ...registers, file: "writes.log" },
  { id: "6c", strategy: "replicated", ...registers },
  { id: "6c", strategy: "raft", ...registers }
])("the journal of $strategy of $id", ({ file, id, read, strategy, valueOf, write }) => {
  const start = (limits: Partial<Sizes>) =>
    TestCluster.start(find(id)!.strategies[strategy]!.layer, {
      nodes: 1,
      durability: "synced",
      settings: Layer.succeed(NodeLimits, makeLimits(limits))
    })

  it.effect("stays small while one key is overwritten with long values", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ journalCharacters: 10_000 })
      for (const number of Array.range(1, 60)) {
        yield* cluster.ask("n0", write(1, long(number)))
        assert.isBelow(cluster.disk("n0").size(), 30_000)
      }
      yield* cluster.restart("n0")
      assert.strictEqual(valueOf(yield* cluster.ask("n0", read(1))), long(60))
    })
  )

  it.effect("writes no long string for a large state, and recovers all of it", () =>
    Effect.gen(function* () {
      const sizes = { messageCharacters: 3_000, writeCharacters: 3_000 }
      const cluster = yield* start({ ...sizes, journalRecords: 30, raftSnapshotEntries: 30 })
      const keys = Array.range(1, 40)
      const writes = keys.map((key) => cluster.node("n0").ask(write(key, long(key))))
      yield* withTime(Effect.all(writes, { concurrency: "unbounded" }))
      yield* cluster.restart("n0")
      const lines = cluster.disk("n0").read(file).split("\n")
      assert.isBelow(Math.max(...lines.map(({ length }) => length)), 8_000)
      const replies = yield* Effect.forEach(keys, (key) => cluster.ask("n0", read(key)))
      assert.deepStrictEqual(replies.map(valueOf), keys.map(long))
    })
  )

  it.effect("does not write a large state again for a few short records", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ journalRecords: 4, raftSnapshotEntries: 4 })
      yield* cluster.ask("n0", write(1, "x".repeat(20_000)))
      yield* Effect.replicateEffect(cluster.ask("n0", write(2, "short")), 10)
      const before = cluster.disk("n0").read(file)
      assert.isAbove(before.length, 20_000)
      yield* Effect.replicateEffect(cluster.ask("n0", write(2, "other")), 40)
      assert.isTrue(cluster.disk("n0").read(file).startsWith(before))
    })
  )

  it.effect("keeps a bounded number of characters for a disk that hangs, and recovers with the disk", () =>
    Effect.gen(function* () {
      const cluster = yield* start({ unwrittenCharacters: 5_000 })
      yield* cluster.ask("n0", write(0, "first"))
      cluster.disk("n0").letSyncs("hang")
      for (const key of Array.range(1, 5)) {
        yield* Effect.andThen(Effect.forkChild(cluster.node("n0").ask(write(key, long(key)))), TestClock.adjust(0))
      }
      isError(yield* cluster.ask("n0", write(6, long(6))), 11, /already waiting/)
      cluster.disk("n0").letSyncs("succeed")
      yield* TestClock.adjust(0)
      assert.strictEqual((yield* cluster.ask("n0", write(6, long(6)))).type, "txn_ok")
    })
  )
})
