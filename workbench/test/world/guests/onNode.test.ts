/** Runs the same programs on Node itself and in a simulation, and compares the results of their calls. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Simulation from "../../../run/Simulation.ts"

const programs = ["fs", "promises", "process", "modules", "public"].map((name) => ({
  name,
  program: `${import.meta.dirname}/../../fixtures/on-node/${name}.mjs`
}))

/** The lines that a program prints on Node itself. */
const onNode = (program: string) => {
  const cwd = mkdtempSync(join(tmpdir(), "on-node-"))
  const { stderr } = spawnSync(process.execPath, [program], { cwd, input: "", encoding: "utf8" })
  rmSync(cwd, { recursive: true })
  return stderr.trimEnd().split("\n")
}

const simulated = (program: string) =>
  Simulation.run({ program }, { size: 1 }, ({ nodes: [node] }) => Effect.delay(node.log, "1 second"))

describe("a program in simulated time", () => {
  it.effect.each(programs)("gets the same result from each call as on Node: $name", ({ program }) =>
    Effect.gen(function* () {
      process.env["PASSED_ON"] = "1"
      const expected = onNode(program)
      assert.isAbove(expected.length, 25)
      const lines = yield* simulated(program)
      assert.deepStrictEqual(
        lines.filter((line) => !expected.includes(line)),
        expected.filter((line) => !lines.includes(line))
      )
      assert.deepStrictEqual(lines, expected)
    })
  )
})
