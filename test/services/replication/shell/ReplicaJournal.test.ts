import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Logger, Result, Schema } from "effect"
import { TestClock } from "effect/testing"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Logs from "../../../../src/services/replication/replica/Logs.ts"
import * as Replica from "../../../../src/services/replication/replica/Replica.ts"
import * as ReplicaJournal from "../../../../src/services/replication/shell/ReplicaJournal.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import { Storage } from "../../../../src/services/storage/Storage.ts"
import { StorageError } from "../../../../src/services/storage/StorageError.ts"
import { settle } from "../../../support/services/settle.ts"
import * as RepairPolicy from "../../../../src/services/replication/RepairPolicy.ts"
import { defaultLimits } from "../../../../src/services/shared/NodeLimits.ts"

const nodeIds = ["n0", "n1"].map((id) => NodeId.make(id))

/** A journal over a disk's records, whose first checkpoints fail. */
const open = Effect.fnUntraced(function* (stored: ReadonlyArray<unknown>, failures = 0) {
  const done: Array<string> = []
  const appended: Array<unknown> = []
  const checkpoints: Array<ReadonlyArray<unknown>> = []
  let left = failures
  const disk = Storage.of({
    open: (_, record) =>
      Effect.succeed({
        recovered: stored.map((entry) => Schema.decodeUnknownSync(record)(entry)),
        log: {
          append: (entry) => {
            appended.push(entry)
            done.push("append")
          },
          sync: Effect.sync(() => void done.push("sync")),
          replace: (records) => {
            if (left-- > 0) {
              return Effect.fail(new StorageError({ text: "no space left" }))
            }
            done.push("replace")
            checkpoints.push([...records])
            return Effect.void
          },
          length: 0
        }
      })
  })
  const settings = { nodeIds, self: nodeIds[0]!, topology: Topology.direct, maxItems: 1, hasSnapshots: true }
  const millis = RepairPolicy.millisOf(RepairPolicy.standard)
  const replica = Replica.make({ ...settings, wantsConfirmation: false, limits: defaultLimits, millis }, 9, 0, 0)
  const journal = yield* ReplicaJournal.open("log", replica, {
    originOf: ([node, incarnation]) => ({ node: nodeIds[node]!, incarnation }),
    observesSettling: false,
    take: () => Result.succeed([]),
    takeAnyway: () => Result.succeed({ elements: [] }),
    refusalOf: () => undefined,
    refusalOfItem: () => undefined
  }).pipe(Effect.provideService(Storage, disk), Effect.provide(Logger.layer([])))
  return { journal, replica, done, appended, checkpoints }
})

/** Records a merged snapshot, which only a checkpoint can bring to the disk. */
const merge = (journal: ReplicaJournal.ReplicaJournal) => {
  const fetched = { _tag: "Fetched", src: nodeIds[1]!, from: 1, includes: [], elements: [] } as const
  return Effect.andThen(
    Effect.sync(() => journal.record(fetched, [{ _tag: "Merge", elements: [] }])),
    settle
  )
}

describe("the journal of a replica", () => {
  it.effect("retries a failed checkpoint at most ten times a second, before any item counts as synced", () =>
    Effect.gen(function* () {
      const { done, journal } = yield* open([], 2)
      yield* merge(journal)
      assert.strictEqual((yield* Effect.flip(journal.sync)).text, "no space left")
      assert.strictEqual((yield* Effect.flip(journal.sync)).text, "no space left")
      yield* TestClock.adjust("100 millis")
      yield* journal.sync
      yield* journal.sync
      assert.deepStrictEqual(done, ["replace", "sync", "sync"])
    })
  )

  it.effect("retries a checkpoint just as soon if the wall clock was set back", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const setBack = {
        ...clock,
        currentTimeMillis: Effect.succeed(-60_000),
        currentTimeNanos: Effect.succeed(-(60n * 10n ** 9n))
      }
      const { done, journal } = yield* open([], 2)
      yield* merge(journal)
      yield* Effect.flip(journal.sync)
      yield* TestClock.adjust("100 millis")
      yield* Effect.provideService(journal.sync, Clock.Clock, setBack)
      assert.deepStrictEqual(done, ["replace", "sync"])
    })
  )

  it.effect("keeps items at their positions if a checkpoint between them is missing", () =>
    Effect.gen(function* () {
      const { journal } = yield* open([
        { nodeIds: ["n0", "n1"], view: { logs: [[0, 5]] }, version: [2], elements: ["a", "b"] },
        { node: "n0", incarnation: 5, first: 100, items: ["c"] },
        { node: "n1", incarnation: 7, first: 0, items: ["d"] }
      ])
      assert.deepStrictEqual(journal.recovered, {
        includes: [[[0, 5], 2]],
        retired: [],
        elements: ["a", "b"],
        runs: [
          [[0, 5], 100, ["c"]],
          [[1, 7], 0, ["d"]]
        ]
      })
    })
  )

  it.effect("stores the items that follow a closed gap in records of one message each", () =>
    Effect.gen(function* () {
      const { appended, journal } = yield* open([])
      const long = "x".repeat(0.75 * defaultLimits.messageCharacters)
      journal.record({ _tag: "FlushWanted" }, [{ _tag: "Deliver", log: [1, 7], first: 5, items: [1, long, long, 2] }])
      assert.lengthOf(appended, 2)
      const { recovered } = (yield* open(appended)).journal
      assert.deepStrictEqual(recovered!.runs, [
        [[1, 7], 5, [1, long]],
        [[1, 7], 7, [long, 2]]
      ])
    })
  )

  it.effect("recovers the retired logs from its checkpoint, and tells the application of them again", () =>
    Effect.gen(function* () {
      const before = yield* open([])
      const includes = [
        [[1, 5], 2],
        [[1, 6], 1],
        [[1, 7], 3]
      ] as const
      Replica.step(before.replica, { _tag: "Started", includes, runs: [] }, 0)
      Logs.retire(before.replica.logs.all[Logs.find(before.replica.logs, [1, 5])!]!)
      yield* merge(before.journal)

      const { journal, replica } = yield* open(before.checkpoints.at(-1)!)
      const actions = Replica.step(replica, { _tag: "Started", ...journal.recovered! }, 0)
      assert.deepStrictEqual(
        actions.filter(({ _tag }) => _tag === "Retired"),
        [{ _tag: "Retired", log: [1, 5] }]
      )
      assert.sameDeepMembers([...Logs.included(replica.logs)], [...Logs.included(before.replica.logs)])
    })
  )

  it.effect("refuses the data of another cluster", () =>
    Effect.gen(function* () {
      for (const entry of [
        { nodeIds: ["n0", "n2"], view: { logs: [] }, version: [], elements: [] },
        { node: "n3", incarnation: 5, first: 0, items: [1] }
      ]) {
        const error = yield* Effect.flip(open([entry]))
        assert.match(error.text, /the log "log" on this disk belongs to a cluster of other nodes/)
      }
    })
  )
})
