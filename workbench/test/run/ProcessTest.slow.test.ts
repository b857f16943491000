import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { judged, single } from "../support/run/judgedFixture.ts"

describe("ProcessTest", () => {
  it.live("restarts a node while its old process is still exiting", () =>
    Effect.gen(function* () {
      const n0 = NodeId.make("n0")
      const { valid } = yield* judged("echo", "echo.mjs", {
        ...single,
        interventions: [
          { what: "crash", seconds: 0.3, nodes: [n0] },
          { what: "restart", seconds: 0.31, nodes: [n0] }
        ]
      })
      assert.isTrue(valid)
    })
  )

  it.live("sends a restarted node its init before everything else", () =>
    Effect.gen(function* () {
      const { results } = yield* judged("broadcast", "init-first.mjs", {
        nodeCount: 3,
        timeLimit: "3 seconds",
        latency: "100 millis",
        nemesis: ["crash"],
        nemesisInterval: "1 second"
      })
      assert.isAbove(results.stats.okCount, 0)
    })
  )

  it.live("is valid for a counter that creates its keys by a cas without from", () =>
    Effect.gen(function* () {
      const { valid } = yield* judged("g-counter", "cas-without-from.mjs", { nodeCount: 3, concurrency: 3 })
      assert.isTrue(valid)
    })
  )

  it.live("says which field of a reply is missing, and which is unknown", () =>
    Effect.gen(function* () {
      const { anomalies, results } = yield* judged("broadcast", "reads-in-wrong-shape", single, "another-field")
      assert.strictEqual(results.stats.byF["read"]!.okCount, 0)
      assert.match(
        anomalies.find(({ name }) => name === "malformed-reply")!.message,
        /^A reply of n0 to read is malformed: read_ok of n0: messages is missing, expected a list; value is unknown, got \[/
      )
    })
  )

  it.live("explains why a client gets no reply", () =>
    Effect.gen(function* () {
      const { warnings } = yield* judged("echo", "replies-with-wrong-id", { ...single, concurrency: 1 }, "str")
      const [first] = warnings
      assert.strictEqual(
        first!.message,
        'n0 sent c1 an echo_ok with in_reply_to "1", a string, expected "in_reply_to":1, the msg_id of its request.'
      )
      assert.deepStrictEqual(
        first!.operations.map(({ error, f, type }) => [type, f, error]),
        [
          ["invoke", "echo", undefined],
          ["info", "echo", "net-timeout"]
        ]
      )
    })
  )
})
