import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Journal } from "../../record/Journal.ts"
import { isBetweenServers } from "../../record/Trace.ts"
import * as Flood from "../../run/Flood.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { programNamed } from "../support/nodes/programs.ts"
import { explain } from "../support/explain/mistakes.ts"

const traffic = (gapMillis: number, fields: (id: number) => object, src = "n0"): Journal =>
  Array.from({ length: 2000 }, (_, id) => ({
    timeNanos: id * gapMillis * 1e6,
    event: "send",
    message: { id, src: NodeId.make(src), dest: NodeId.make("n1"), body: { type: "tell", ...fields(id) } as Body },
    size: 0
  }))

const nameOf = (journal: Journal, operations = 100) =>
  Flood.repeatedType(journal, { seconds: 0, operations, messages: journal.length })

describe("a flood", () => {
  it("is named by a message that repeats quickly", () =>
    assert.strictEqual(nameOf(traffic(0.5, (id) => ({ msg_id: id }))), "tell"))

  it("is named at any speed if one operation has caused thousands of messages", () =>
    assert.strictEqual(
      nameOf(
        traffic(10, () => ({})),
        1
      ),
      "tell"
    ))

  it.each([
    { what: "gossip every 10 ms", journal: traffic(10, () => ({})) },
    { what: "a burst of different values", journal: traffic(0, (value) => ({ value })) },
    { what: "equal replies", journal: traffic(0, (id) => ({ in_reply_to: id })) },
    { what: "busy clients", journal: traffic(0, () => ({}), "c1") }
  ])("is not confused with $what", ({ journal }) => assert.isUndefined(nameOf(journal)))

  it.effect("of programs is stopped after a few thousand messages", () =>
    Effect.gen(function* () {
      const program = programNamed("forwards-known-values")
      const { record } = yield* JudgedTest.run({ program }, { workload: "broadcast", nodeCount: 2 })
      assert.strictEqual(record.stopped?.name, "endless-messages")
      assert.isBelow(record.journal.length / 2, 10_000)
    })
  )

  it.effect.each(["equal", "clock"])("is stopped as soon if a thousand operations have preceded it: %s", (way) =>
    Effect.gen(function* () {
      const settings = { workload: "echo", nodeCount: 2, rate: 1000, timeLimit: "2 seconds" } as const
      const { record } = yield* JudgedTest.run({ program: programNamed("refuses-refusals"), args: [way] }, settings)
      assert.strictEqual(record.stopped?.name, "endless-messages")
      assert.isAbove(record.history.length / 2, 900)
      assert.isBelow(record.journal.filter(isBetweenServers).length / 2, 15_000)
    })
  )

  it.effect("is counted by the messages that servers sent, whether or not they have arrived", () =>
    Effect.gen(function* () {
      const program = programNamed("doubles-messages")
      const { record } = yield* JudgedTest.run({ program }, { workload: "broadcast", nodeCount: 2 })
      const sent = record.journal.filter((entry) => entry.event === "send" && isBetweenServers(entry))
      assert.containSubset(record.stopped!.finding, { count: sent.length })
    })
  )
})

describe("nodes that poll without a pause", () => {
  const short = { nodeCount: 2, concurrency: 6, rate: 200, timeLimit: "400 millis", recovery: "100 millis" } as const

  it.effect.each([
    { way: "store", settings: {} },
    { way: "store", settings: { network: "ideal" } },
    { way: "store", settings: { changePoints: 0 } },
    { way: "peer", settings: {} },
    { way: "total", settings: {} }
  ] as const)("are valid if they make progress: $way, $settings", ({ settings, way }) =>
    Effect.gen(function* () {
      const nodes = { program: programNamed("polls-without-pause"), args: [way] }
      const { record, result } = yield* JudgedTest.run(nodes, { workload: "g-counter", ...short, ...settings })
      assert.deepStrictEqual([result.valid, result.anomalies], [true, []])
      assert.isAbove(record.journal.length / 2, 4000, "the nodes have polled")
    })
  )

  it.effect.each([
    { mistake: "never-unlocks", workload: "g-counter", sent: "cas", stalled: 3 },
    { mistake: "ignores-acknowledgements", workload: "broadcast", sent: "tell", stalled: undefined }
  ] as const)("are stopped if they get nowhere, and their request is blamed: $mistake", (wrong) =>
    Effect.gen(function* () {
      const settings = { nodeCount: 2, concurrency: 2, timeLimit: "10 seconds" } as const
      const { all, record } = yield* explain(wrong.mistake, wrong.workload, settings)
      assert.strictEqual(Object(all[0]!.finding).stalled, wrong.stalled)
      assert.containSubset(all[0], { name: "endless-messages", cause: { body: { type: wrong.sent } } })
      assert.isBelow(record.journal.length / 2, 25_000)
    })
  )
})
