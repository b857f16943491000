import { assert, describe, it } from "@effect/vitest"
import { Array, Result } from "effect"
import { makeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { mistakes } from "../../support/services/raft/mistakes.ts"
import { assertRecovers, runWithFaults } from "../../support/services/raft/randomFaults.ts"

const seeds = (count: number) => Array.range(1, count).map(String)

/** Every other seed reads by leases. */
const settingOf = (seed: string) => ({ hasLeases: Number(seed) % 2 === 0 })

const finds = (reason: string, run: () => unknown) =>
  Result.match(Result.try(run), { onSuccess: () => false, onFailure: (error) => String(error).includes(reason) })

describe("servers under random faults", () => {
  it.each(seeds(20))("keep the paper's invariants at every step, and recover: seed %s", (seed) =>
    assertRecovers(runWithFaults(seed, settingOf(seed)), seed)
  )

  it.each(seeds(10))("do so if a step handles a batch of events: seed %s", (seed) =>
    assertRecovers(runWithFaults(seed, { ...settingOf(seed), turnMillis: 20 }), seed)
  )

  // Two commands fill the window, so most lost commands are found by an inquiry.
  const limits = makeLimits({ raftWindowCharacters: 200, journalCharacters: 600 })

  it.each(seeds(10))("do so with short windows, and with snapshots by size: seed %s", (seed) =>
    assertRecovers(runWithFaults(seed, { ...settingOf(seed), limits }), seed)
  )
})

describe("the paper's invariants", () => {
  it("find a second vote in a term within the same twenty seeds", () => {
    const step = mistakes["a second vote in a term"]!
    assert.isTrue(
      seeds(20).some((seed) => finds("election safety", () => runWithFaults(seed, { ...settingOf(seed), step })))
    )
  })

  // The other mistakes take so many steps that only the workbench's search of all states finds them.
  it.each([
    ["a vote that is not persisted", "election safety"],
    ["a commit from an older term", "leader completeness"],
    ["a read from a stale leader", "a read shows what was known when it began"],
    ["a vote for the longer log", "leader completeness"],
    ["a snapshot without sessions", "is applied once"],
    ["a log that is not truncated on conflict", "log matching"],
    ["an answer before commit", "is committed, and a majority has it on disk"]
  ])("find %s within 50 seeds: %s", (mistake, reason) => {
    const step = mistakes[mistake]!
    assert.isTrue(seeds(50).some((seed) => finds(reason, () => runWithFaults(seed, { step, size: 3 }))))
  })
})
