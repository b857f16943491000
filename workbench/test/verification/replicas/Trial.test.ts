import { assert, describe, it } from "@effect/vitest"
import * as Topics from "../../../../src/challenges/shared/Topics.ts"
import { defaultLimits } from "../../../../src/services/shared/NodeLimits.ts"
import { designs } from "../../../verification/replicas/Designs.ts"
import * as Trial from "../../../verification/replicas/Trial.ts"
import { walk } from "../../../verification/replicas/walk.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { seeds } from "../../support/sweep.ts"

const [unordered, causal, total] = designs

const ignoresSnapshots = { ...unordered, fold: (ids) => ({ ...unordered.fold(ids), merge: (state) => state }) }

const namesNoCauses = { ...causal, itemOf: (value) => ({ after: [], values: [value] }) }

const ignoresTheHorizon = {
  ...total,
  shown: (node) => (Topics.poll(defaultLimits, node.state().topics, { k: 0 }).k ?? []).map(([, value]) => value)
}

const repeatsATick = { ...total, itemOf: (value, node) => total.itemOf(value, node)?.with(1, 0) }

describe("a planted mistake", () => {
  it.each([
    ["freshness", "memory", "ignores snapshots", ignoresSnapshots],
    ["convergence", "memory", "ignores snapshots", ignoresSnapshots],
    ["monotonicReads", "synced", "ignores snapshots", ignoresSnapshots],
    ["monotonicReads", "replicated", "ignores snapshots", ignoresSnapshots],
    ["consistency", "memory", "names no causes", namesNoCauses],
    ["consistency", "memory", "ignores the horizon", ignoresTheHorizon],
    ["uniqueness", "synced", "repeats a tick", repeatsATick]
  ])("fails %s in a walk at %s, if a node %s", (check, level, _, design) => {
    assert.isTrue(seeds(200).some((seed) => walk(design, level, seed).some((problem) => problem.check === check)))
  })
})

describe("a node of 5c that restarts twice without a disk, and reaches another peer each time", () => {
  const nodeIds = ["n0", "n1", "n2"]

  const writesTwice = (seed, aheadMillis) => {
    const trial = Trial.make(total, "memory", nodeIds, Seeds.random(seed, "trial"))
    for (const peer of ["n1", "n2"]) {
      trial.crash("n0")
      trial.setNetwork({ cut: Trial.linksOf(nodeIds).filter((link) => link.includes(peer)) })
      trial.start("n0", aheadMillis(trial.now()))
      trial.pass(5_000)
      trial.write("n0")
      trial.pass(5_000)
    }
    trial.setNetwork({ cut: [] })
    trial.expectArrival()
    trial.expectAgreement()
    return trial
  }

  it.each(seeds(8))("keeps two records at one offset if its clock is set back, with seed %s", (seed) => {
    const trial = writesTwice(seed, (now) => 60_000 - now)
    const problems = trial.problems(["restart", "partition"])
    assert.deepStrictEqual(
      problems.map(({ check }) => check),
      ["uniqueness"]
    )
    assert.match(problems[0].text, /\[0,1\] have the same position \d+$/)
    assert.deepStrictEqual(trial.problems(["restart", "partition", "clockSkew"]), [])
  })

  it.each(seeds(8))("uses no offset twice if its clock is right, with seed %s", (seed) => {
    assert.deepStrictEqual(writesTwice(seed, () => 0).problems(["restart", "partition"]), [])
  })
})
