import { assert, describe, it } from "@effect/vitest"
import type { Operation } from "../../../record/History.ts"
import { idleFaults } from "../../../record/FaultsInForce.ts"
import { withoutEffect } from "../../../world/faults/withoutEffect.ts"

const history = (...entries: ReadonlyArray<readonly [f: string, value: unknown]>): ReadonlyArray<Operation> =>
  entries.map(([f, value], index) => ({ index, time: index, type: "info", process: "nemesis", f, value }))

const idlePartition = [
  ["start-partition", "minority-third"],
  ["start-partition", ["isolated", { n0: [], n1: [] }]],
  ["stop-partition", null],
  ["stop-partition", "network-healed"]
] as const

describe("IdleFaults", () => {
  it("names a fault that never hit a node", () => {
    assert.deepStrictEqual(idleFaults([]), [])
    assert.deepStrictEqual(idleFaults(history(...idlePartition)), ["partition"])
    assert.deepStrictEqual(
      idleFaults(history(...idlePartition, ["start-crash", "one"], ["start-crash", ["crashed", []]])),
      ["partition", "crash"]
    )
  })

  it("names a fault that was asked for and never began", () => {
    const crash = history(["start-crash", "one"], ["start-crash", ["crashed", ["n0"]]])
    assert.deepStrictEqual(withoutEffect(["crash", "pause", "partition-one-way"], crash, []), ["pause", "partition"])
  })

  it.each([
    { name: "a link that is cut", entry: ["start-partition", ["isolated", { n0: ["n1"], n1: [] }]] },
    { name: "a node that ends", entry: ["start-partition", ["crashed", ["n1"]]] },
    { name: "a clock that is set", entry: ["start-partition", ["skewed", { n1: { aheadMillis: 0, driftPpm: 1 } }]] },
    { name: "a disk that fails", entry: ["start-partition", ["unable to write to disk", ["n1"]]] },
    { name: "a probability", entry: ["start-partition", 0.5] }
  ] as const)("counts $name as a hit, even if it happens only once", ({ entry }) => {
    assert.deepStrictEqual(idleFaults(history(...idlePartition, entry, ...idlePartition)), [])
  })

  it("does not count the end of a fault as a hit", () => {
    const entries = history(...idlePartition, ["stop-partition", ["isolated", { n0: ["n1"] }]])
    assert.deepStrictEqual(idleFaults(entries), ["partition"])
  })
})
