import { assert, describe, it } from "@effect/vitest"
import * as Topics from "../../../../src/challenges/shared/Topics.ts"
import { defaultLimits } from "../../../../src/services/shared/NodeLimits.ts"
import { designs } from "../../../verification/replicas/Designs.ts"
import { walk } from "../../../verification/replicas/walk.ts"
import { seeds } from "../../support/sweep.ts"

const [unordered, causal, total] = designs

const ignoresSnapshots = { ...unordered, fold: (ids) => ({ ...unordered.fold(ids), merge: (state) => state }) }

const namesNoCauses = { ...causal, itemOf: (value) => ({ after: [], values: [value] }) }

const ignoresTheHorizon = {
  ...total,
  shown: (node) => (Topics.poll(defaultLimits, node.state().topics, { k: 0 }).k ?? []).map(([, value]) => value)
}

describe("a planted mistake", () => {
  it.each([
    ["freshness", "memory", "ignores snapshots", ignoresSnapshots],
    ["convergence", "memory", "ignores snapshots", ignoresSnapshots],
    ["monotonicReads", "synced", "ignores snapshots", ignoresSnapshots],
    ["monotonicReads", "replicated", "ignores snapshots", ignoresSnapshots],
    ["consistency", "memory", "names no causes", namesNoCauses],
    ["consistency", "memory", "ignores the horizon", ignoresTheHorizon]
  ])("fails %s in a walk at %s, if a node %s", (check, level, _, design) => {
    assert.isTrue(seeds(200).some((seed) => walk(design, level, seed).some((problem) => problem.check === check)))
  })
})
