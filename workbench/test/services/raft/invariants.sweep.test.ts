import { describe, it } from "@effect/vitest"
import { assertRecovers, runWithFaults } from "../../../../test/support/services/raft/randomFaults.ts"
import { sweep } from "../../support/sweep.ts"

describe("step", () => {
  for (const hasLeases of [false, true]) {
    const reads = hasLeases ? "leases" : "read index"
    const options = { timeout: 1_200_000 }
    it(`keeps the paper's invariants at every step under any faults, and converges: ${reads}`, options, () => {
      for (const seed of sweep(1_000)) {
        assertRecovers(runWithFaults(seed, { hasLeases }), seed)
      }
    })

    it(`does so in batches of events: ${reads}`, options, () => {
      for (const seed of sweep(300)) {
        assertRecovers(runWithFaults(seed, { hasLeases, turnMillis: 20 }), seed)
      }
    })
  }
})
