import { describe, it } from "@effect/vitest"
import { assertRecovers, runWithFaults } from "../../../../test/support/services/raft/randomFaults.ts"
import { seeds } from "../../support/sweep.ts"

describe("step", () => {
  for (const hasLeases of [false, true]) {
    const reads = hasLeases ? "leases" : "read index"
    // Runs are cheap and mistakes show rarely, so the short gate runs all seeds too. Seed 226 has found a bug.
    const options = { timeout: 1_200_000 }
    it(`keeps the paper's invariants at every step under any faults, and converges: ${reads}`, options, () => {
      for (const seed of seeds(1_000)) {
        assertRecovers(runWithFaults(seed, { hasLeases }), seed)
      }
    })
  }
})
