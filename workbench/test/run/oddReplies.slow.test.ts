import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { judged, single } from "../support/run/judgedFixture.ts"

describe("ProcessTest", () => {
  it.live("is valid for a log whose offsets exceed the precision of a double", () =>
    Effect.gen(function* () {
      const { anomalies, results } = yield* judged("kafka", "large-offsets.mjs", { ...single, rate: 200 })
      assert.deepStrictEqual(anomalies, [])
      assert.isAbove(results.stats.byF["send"]!.okCount, 10)
    })
  )

  it.live("is valid for a log that lists -1 until its first commit, as under Maelstrom", () =>
    Effect.gen(function* () {
      const { valid, warnings } = yield* judged("kafka", "lists-minus-one", {
        ...single,
        rate: 300,
        timeLimit: "4 seconds"
      })
      assert.isTrue(valid)
      assert.deepStrictEqual(warnings, [])
    })
  )

  it.live("is valid for a node that answers null for an empty list, and all its reads succeed", () =>
    Effect.gen(function* () {
      const { results, valid } = yield* judged("broadcast", "null-list.mjs", {
        nodeCount: 5,
        concurrency: 5,
        latency: "300 millis",
        availability: "total"
      })
      assert.isTrue(valid)
      assert.strictEqual(results.stats.okCount, results.stats.count)
    })
  )

  const oddReads = {
    strings: /has "\d+" for it: a string for an integer\.$/,
    floats: /has \d+\.0 for it: a float for an integer\.$/
  }
  for (const [how, message] of Object.entries(oddReads)) {
    it.live(`explains the loss of values that are returned as ${how}`, () =>
      Effect.gen(function* () {
        const { anomalies, valid } = yield* judged(
          "broadcast",
          "reads-in-wrong-shape",
          { nodeCount: 2, concurrency: 2 },
          how
        )
        assert.isFalse(valid)
        assert.match(anomalies.find(({ name }) => name === "lost")!.message, message)
      })
    )
  }
})
