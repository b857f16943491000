import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import * as TestOptions from "../../run/TestOptions.ts"
import { bugs } from "../../testbed/wrong/mishandlesLateNumbers.ts"
import { lost } from "../support/search/runs.ts"

describe("a thousand random seeds", () => {
  it.effect.each(bugs)("miss that a node $bug, which exploration finds", ({ layer }) =>
    Effect.gen(function* () {
      for (let seed = 0; seed < 1000; seed++) {
        const options = TestOptions.make({
          nodeCount: 2,
          concurrency: 2,
          timeLimit: Duration.seconds(10),
          latency: "10 millis",
          latencyDist: "exponential",
          network: "ideal",
          recovery: "1 second",
          seed: String(seed)
        })
        assert.deepStrictEqual(yield* lost(layer, options), [])
      }
    })
  )
})
