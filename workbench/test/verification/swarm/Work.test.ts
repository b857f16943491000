import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { defaultLimits } from "../../../../src/services/shared/NodeLimits.ts"
import { Meter } from "../../../verification/swarm/Meter.ts"
import { subjects } from "../../../verification/swarm/Subjects.ts"
import * as Work from "../../../verification/swarm/Work.ts"

const limits = { ...defaultLimits, outputCharacters: 2_000, overfullCharacters: 32_000 }

/** Judges a run in which each process has queued lines of these lengths, and has crashed before any of them left. */
const problemsOf = (...processes) => {
  const meter = new Meter(limits)
  const outputs = processes.map((lines) => ({ lines, waiting: 0, limits: meter.limitsOfProcess() }))
  for (let turn = 0; outputs.some(({ lines }) => turn < lines.length); turn++) {
    for (const output of outputs.filter(({ lines }) => turn < lines.length)) {
      output.waiting += output.lines[turn]
      output.limits.markIfReached("outputCharacters", output.waiting)
    }
  }
  return Work.problems({
    subject: subjects.find(({ name }) => name === "3c replicated"),
    conditions: { limits, nodes: ["n0", "n1"], trouble: { kinds: ["restart"] } },
    meter,
    seconds: 1
  })
}

describe("the bound on the characters that wait for stdout", () => {
  it.each([1_000, 80_000, 5_000_000])("allows the limit and two lines of %i characters that never leave", (length) => {
    assert.deepStrictEqual(problemsOf([...Array.replicate(1_000, 32), length, length]), [])
  })

  it.each([1_000, 80_000, 5_000_000])("fails for the limit and three lines of %i characters", (length) => {
    assert.deepStrictEqual(problemsOf([...Array.replicate(1_000, 32), length, length, length]), [
      "waiting is 3.0 times its measure"
    ])
  })

  it("does not take the difference between the queues of two processes for a line", () => {
    assert.deepStrictEqual(problemsOf(Array.replicate(1_000, 35), Array.replicate(10, 35)), [
      "waiting is 3.0 times its measure"
    ])
  })
})
