/** Runs the same programs on Node itself and in a simulation, and compares the results of their calls. */
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect, Random } from "effect"
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Simulation from "../../../run/Simulation.ts"
import { drawCalls } from "../../support/world/guests/fileCalls.ts"
import { removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const fixtureOf = (name: string): string => `${import.meta.dirname}/../../fixtures/on-node/${name}.mjs`

const programs = ["fs", "promises", "process", "modules", "public", "locks"].map((name) => ({
  name,
  program: fixtureOf(name)
}))

/** The lines that a program prints on Node itself. */
const onNode = (program: string, ...args: ReadonlyArray<string>) => {
  const cwd = mkdtempSync(join(tmpdir(), "on-node-"))
  const { stderr } = spawnSync(process.execPath, [program, ...args], { cwd, input: "", encoding: "utf8" })
  rmSync(cwd, { recursive: true })
  return stderr.trimEnd().split("\n")
}

const simulated = (program: string, ...args: ReadonlyArray<string>) =>
  Simulation.run({ program, args }, { size: 1 }, ({ nodes: [node] }) => Effect.delay(node.log, "1 second"))

/** For each file call, the line with its effects on Node itself, and the line with its effects in a simulation. */
const effectsOf = (calls: ReadonlyArray<string>) => {
  const [program, list] = [fixtureOf("optionalArguments"), write({ "calls.json": JSON.stringify(calls) })]
  return Effect.map(simulated(program, list), (lines) => Arr.zip(onNode(program, list), lines))
}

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

  it.effect("gives the optional arguments of file calls the meaning that they have on Node", () =>
    Effect.gen(function* () {
      const calls = drawCalls(yield* Random.Random, 20)
      // A simulation keeps only the last lines of a node's log.
      const pairs = (yield* Effect.forEach(Arr.chunksOf(calls, 500), effectsOf)).flat()
      assert.lengthOf(pairs, calls.length)
      // The manual declares that the errors for invalid arguments may differ.
      const accepted = pairs.filter(([expected]) => !expected.includes("invalid argument"))
      assert.deepStrictEqual(
        accepted.filter(([expected, line]) => line !== expected),
        []
      )
      assert.isAbove(accepted.length, 0.75 * calls.length)
    }).pipe(Random.withSeed(process.env["PROPERTY_SEED"] ?? "1"))
  )
})
