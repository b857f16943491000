import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { findStrategy } from "../../../../src/challenges/Challenge.ts"
import { challenge3e } from "../../../../src/challenges/3-broadcast/challenge.ts"
import { sweep } from "../../support/sweep.ts"
import { figures } from "../../../run/Figures.ts"
import type { Results } from "../../../checkers/SetChecker.ts"
import { run } from "../../support/challenges/runs.ts"

/** The official load and latency, for a shorter time. */
const options = {
  nodeCount: 25,
  concurrency: 25,
  rate: 100,
  latency: "100 millis",
  timeLimit: "5 seconds",
  recovery: "3 seconds"
} as const

/** All nodes stall, the hub as well. */
const jitters = [
  {
    stalls: "up to 10 ms, ten times a second",
    jitter: { mean: Duration.millis(5), share: 0.05, distribution: "uniform" }
  },
  {
    stalls: "up to 40 ms, twice a second",
    jitter: { mean: Duration.millis(20), share: 0.04, distribution: "uniform" }
  },
  { stalls: "40 ms every second", jitter: { mean: Duration.millis(40), share: 0.04, distribution: "constant" } }
] as const

const cases = [300, 450].flatMap((period) =>
  jitters.flatMap(({ jitter, stalls }) => sweep(5).map((seed) => ({ jitter, period, seed, stalls })))
)

describe("3e", () => {
  it.effect.each(cases)(
    "delivers every value within $period + 250 ms if nodes stall for $stalls: seed $seed",
    ({ jitter, period, seed }) =>
      Effect.gen(function* () {
        const { layer } = findStrategy(challenge3e, `hub-${period}`)!
        const { problems, results } = yield* run(layer, "broadcast", { ...options, jitter, seed })
        assert.deepStrictEqual(problems, [])
        // In the first period, nodes that have started at different times do not know all others yet.
        const { worstStale } = results.workload as Results
        const worst = worstStale.filter(({ known }) => known!.time > period * 1e6)
        for (const { stableLatency } of worst) {
          assert.isAtMost(stableLatency!, period + 250)
        }
        assert.isAtMost(figures("broadcast", results).stableLatencyMillis!.maximum, 2 * period + 250)
      })
  )
})
