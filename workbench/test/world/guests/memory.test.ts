import { afterAll, assert, describe, it } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import { flags } from "../../../world/guests/JavaScript.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

/** Nodes that hold 20 MiB each, and that fail if they see the workbench's collector. */
const holding = (value) => nodeOf("held.length", `const held = ${value}; if (globalThis.gc) throw new Error("sees gc")`)
const withArray = holding("new Array(20 * 2 ** 17).fill(0.5)")
const nodes = {
  "array.mjs": withArray,
  "array.cjs": withArray.replace(/import (.*) from (.*)/, "const $1 = require($2)"),
  "buffer.mjs": holding("new Uint8Array(20 * 2 ** 20).fill(1)")
}

/** Runs simulations of one node in a new process, and returns the memory of that process in MiB after each start. */
const memoryOf = (file, { restarts, runs }) => {
  const script = `
    import { Effect } from "effect"
    import * as Simulation from "${new URL("../../../run/Simulation.ts", import.meta.url)}"
    const program = ${JSON.stringify(write({ [file]: nodes[file] }))}
    const measure = Effect.sync(() => {
      const { external, heapUsed } = process.memoryUsage()
      process.stdout.write((heapUsed + external) / 2 ** 20 + " ")
    })
    const run = Simulation.run({ program }, { size: 1 }, ({ nodes: [{ crash, restart }] }) =>
      Effect.andThen(measure, Effect.replicateEffect(Effect.all([crash, restart, measure]), ${restarts}))
    )
    await Effect.runPromise(Effect.replicateEffect(run, ${runs}))`
  const printed = execFileSync(process.execPath, [...flags, write({ "measure.mjs": script })], { stdio: "pipe" })
  return String(printed).trim().split(" ").map(Number)
}

describe.each(Object.keys(nodes))("the ended nodes of %s", (file) => {
  it.each([
    { runs: 80, restarts: 0 },
    { runs: 1, restarts: 79 }
  ])("never keep 400 of their 1,600 MiB, with runs: $runs, restarts: $restarts", (starts) => {
    const used = memoryOf(file, starts)
    assert.lengthOf(used, 80)
    assert.isBelow(Math.max(...used) - used[0], 400)
  })
})
