import { assert, describe, it } from "@effect/vitest"
import { sweep } from "../../sweep.ts"
import { suffer } from "./fates.ts"

describe("step", () => {
  for (const hasLeases of [false, true]) {
    const reads = hasLeases ? "leases" : "read index"
    // All seeds take minutes, in one go.
    const options = { timeout: 1_200_000 }
    it(`keeps the paper's invariants at every step under any faults, and converges: ${reads}`, options, () => {
      for (const seed of sweep(1_000)) {
        const cluster = suffer(seed, { hasLeases })
        const { machines } = cluster
        cluster.heal()
        assert.isBelow(
          cluster.pass(10_000, cluster.isLed),
          2_000,
          `seed ${seed}: a leader is found within 2 s of a heal`
        )
        cluster.pass(3_000)
        const state = machines[0]!.state
        for (const { reads, server } of machines) {
          assert.strictEqual(server.applied, server.commit)
          assert.strictEqual(server.requests.commands.size, 0, `seed ${seed}: all commands are applied`)
          assert.strictEqual(reads.size, 0, `seed ${seed}: all reads are answered`)
        }
        for (const machine of machines) {
          assert.deepStrictEqual(machine.state, state, `seed ${seed}: all have one state`)
        }
      }
    })
  }
})
