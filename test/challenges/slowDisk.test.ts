/** A node whose disk hangs or fails keeps a bounded number of records in memory, and recovers with its disk. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import { find } from "../../src/challenges/registry.ts"
import { isError } from "../support/services/replies.ts"
import { withTime } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import { makeLimits, NodeLimits, type Sizes } from "../../src/services/shared/NodeLimits.ts"

const max = 20

const start = (id: string, strategy: string, nodes: number, sizes: Partial<Sizes> = { unwrittenRecords: max }) =>
  TestCluster.start(find(id)!.strategies[strategy]!.layer, {
    nodes,
    durability: "synced",
    settings: Layer.succeed(NodeLimits, makeLimits(sizes))
  }).pipe(Effect.tap(TestClock.adjust("2 seconds")))

/** How a workload writes a number, and reads how many numbers were written. */
const broadcast = {
  write: (message: number) => ({ type: "broadcast", message }),
  read: { type: "read" },
  count: (reply: any) => reply.messages.length
}
const counter = {
  write: () => ({ type: "add", delta: 1 }),
  read: { type: "read" },
  count: (reply: any) => reply.value
}
const log = {
  write: (msg: number) => ({ type: "send", key: "k", msg }),
  read: { type: "poll", offsets: { k: 0 } },
  count: (reply: any) => reply.msgs.k.length
}

const readAndAppend = (element: number) => ({
  type: "txn",
  txn: [
    ["r", "long", null],
    ["append", "short", element]
  ]
})

describe("replies that wait for the disk", () => {
  it.effect.each([
    { id: "append", strategy: "single" },
    { id: "append-available", strategy: "leaderless" }
  ])("count with their length in $strategy, and a further transaction is refused for good", ({ id, strategy }) =>
    Effect.gen(function* () {
      const cluster = yield* start(id, strategy, 1, { waitingCharacters: 2_500 })
      const long = "x".repeat(1_000)
      yield* cluster.ask("n0", { type: "txn", txn: [["append", "long", long]] })
      cluster.disk("n0").letSyncs("hang")
      const asked = yield* Effect.forEach([1, 2, 3, 4], (n) =>
        Effect.tap(Effect.forkChild(cluster.node("n0").ask(readAndAppend(n))), TestClock.adjust(0))
      )
      isError(yield* withTime(Fiber.join(asked[3]!)), 11, "characters of replies")
      cluster.disk("n0").letSyncs("succeed")

      yield* TestClock.adjust("1 second")
      const { txn } = yield* cluster.ask("n0", { type: "txn", txn: [["r", "short", null]] })
      assert.deepStrictEqual(txn, [["r", "short", [1, 2, 3]]])
    })
  )
})

describe.each(["hang", "fail"] as const)("while syncs %s", (fault) => {
  it.effect.each([
    { id: "3a", strategy: "single-node", ...broadcast },
    { id: "3c", strategy: "replicated", ...broadcast },
    { id: "4", strategy: "crdt", ...counter },
    { id: "5a", strategy: "in-memory", ...log }
  ])("$strategy of $id takes writes up to the limit, and refuses the next for good", (workload) =>
    Effect.gen(function* () {
      const cluster = yield* start(workload.id, workload.strategy, 1)
      yield* cluster.ask("n0", workload.read)
      cluster.disk("n0").letSyncs(fault)
      const replies = yield* Effect.forEach(Array.range(1, max + 1), (n) =>
        Effect.tap(Effect.forkChild(cluster.node("n0").ask(workload.write(n))), TestClock.adjust(0))
      )
      isError(yield* withTime(Fiber.join(replies.at(-1)!)), 11, "waiting for the disk")
      yield* TestClock.adjust("4 seconds")
      for (const reply of yield* Fiber.joinAll(replies.slice(0, max))) {
        isError(reply, fault === "hang" ? 0 : 13, "synced|disk")
      }

      cluster.disk("n0").letSyncs("succeed")
      assert.strictEqual(workload.count(yield* cluster.ask("n0", workload.read)), max)
      assert.notStrictEqual((yield* cluster.ask("n0", workload.write(0))).type, "error")
      yield* cluster.restart("n0")
      assert.strictEqual(workload.count(yield* cluster.ask("n0", workload.read)), max + 1)
    })
  )

  it.effect.each([
    { id: "3c", strategy: "replicated", ...broadcast },
    { id: "5c", strategy: "raft", ...log }
  ])("$strategy of $id takes no more from its peers than the limit, and catches up later", (workload) =>
    Effect.gen(function* () {
      // The node n0 leads in Raft, so nothing but its own limit slows down its log.
      const cluster = yield* start(workload.id, workload.strategy, 3)
      yield* cluster.ask("n0", workload.read)
      const appendedBefore = cluster.disk("n0").appended()
      cluster.disk("n0").letSyncs(fault)
      for (const n of Array.range(1, 3 * max)) {
        // A write may time out while Raft replaces its leader.
        yield* Effect.andThen(cluster.ask("n1", workload.write(n)), TestClock.adjust("500 millis"))
      }
      assert.strictEqual(cluster.disk("n0").appended() - appendedBefore, max)

      cluster.disk("n0").letSyncs("succeed")
      yield* TestClock.adjust("20 seconds")
      assert.strictEqual(workload.count(yield* cluster.ask("n0", workload.read)), 3 * max)
    })
  )
})
