import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import * as Confidence from "../../search/Confidence.ts"

const choose = (n: number, k: number): number => (k === 0 ? 1 : (choose(n, k - 1) * (n - k + 1)) / k)

describe("the confidence that many seeds give", () => {
  it("says first to repeat the failed seed, and takes the share of failures as an estimate", () => {
    assert.deepStrictEqual(Confidence.afterFailures(5, 5, "glomers test 2 --seed 1").split("\n"), [
      "After a fix, first repeat the failed seed: glomers test 2 --seed 1",
      "With 99 % confidence, the bug shows in at least 39 % of runs, so it takes 10 passing seeds in a row to confirm the fix."
    ])
  })

  it("has the closed forms of the bound for one failure and for failures only", () => {
    for (const runs of [1, 2, 30, 100_000]) {
      assert.closeTo(Confidence.lowerBound(1, runs) / (1 - 0.99 ** (1 / runs)), 1, 1e-6)
      assert.closeTo(Confidence.lowerBound(runs, runs), 0.01 ** (1 / runs), 1e-6)
    }
  })

  it("confirms a fix that was never made in less than 1 % of all cases, however rare the bug is", () => {
    for (const runs of [1, 2, 5, 30]) {
      const needed = Array.makeBy(runs, (index) => Confidence.seedsToConfirm(index + 1, runs))
      for (const share of [0.0001, 0.001, 0.003, 0.01, 0.05, 5 / 30, 0.5, 0.9]) {
        const misled = needed.map((seeds, index) => {
          const failed = index + 1
          return choose(runs, failed) * share ** failed * (1 - share) ** (runs - failed + seeds)
        })
        assert.isBelow(
          misled.reduce((sum, chance) => sum + chance),
          0.01
        )
      }
    }
  })

  it("says after passing seeds how frequent a remaining bug can be", () => {
    assert.match(
      Confidence.afterSuccess(305),
      /^With 99 % confidence, any remaining bug shows in less than 1\.5 % of runs/
    )
  })
})
