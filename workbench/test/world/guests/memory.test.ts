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

/**
 * Runs simulations of one node in a new process. Returns the memory of that process in MiB after each start, and the
 * number of forced collections. The module `setup` runs first.
 */
const memoryOf = (file, { restarts, runs }, setup = "") => {
  const script = `
    import "./setup.mjs"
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
  const main = write({ "measure.mjs": script, "setup.mjs": setup })
  const printed = execFileSync(process.execPath, [...flags, main], { stdio: "pipe" })
  const words = String(printed).trim().split(" ")
  const used = words.filter((word) => word !== "gc").map(Number)
  return { used, collections: words.length - used.length }
}

/** Reports each forced collection. */
const counting = `
  import { setFlagsFromString } from "node:v8"
  import vm from "node:vm"
  setFlagsFromString("--expose-gc")
  const collect = vm.runInNewContext("gc")
  setFlagsFromString("--no-expose-gc")
  globalThis.gc = (options) => {
    process.stdout.write("gc ")
    collect(options)
  }`

/** Keeps every realm, as V8's optimiser can, until a second start forces a collection. */
const delaying = `${counting}
  import { syncBuiltinESMExports } from "node:module"
  const { createContext } = vm
  let kept = []
  vm.createContext = (...args) => {
    const realm = createContext(...args)
    kept?.push(realm)
    return realm
  }
  syncBuiltinESMExports()
  let startsAtFirst
  globalThis.gc = (options) => {
    startsAtFirst ??= kept.length
    if (kept?.length > startsAtFirst) kept = undefined
    collect(options)
  }`

/** Lets the first collection free 60 MiB of other garbage, but keeps every realm until the second collection. */
const freeingOther = `${delaying}
  let collections = 0
  const keeping = vm.createContext
  vm.createContext = (...args) => {
    if (kept?.length === 2) globalThis.other = new Array(60 * 2 ** 17).fill(0.5)
    return keeping(...args)
  }
  syncBuiltinESMExports()
  globalThis.gc = (options) => {
    globalThis.other = undefined
    if (++collections === 2) kept = undefined
    collect(options)
  }`

const covering = `${counting}
  import { Session } from "node:inspector"
  globalThis.session = new Session()
  session.connect()
  session.post("Profiler.enable")
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true })`

it("forces only one collection under coverage, which keeps every ended node", () => {
  const { collections } = memoryOf("array.mjs", { runs: 30, restarts: 0 }, covering)
  assert.strictEqual(collections, 1)
})

it("still frees ended nodes after the collections of one start have freed none", () => {
  const { used } = memoryOf("array.mjs", { runs: 36, restarts: 0 }, delaying)
  assert.isBelow(used.at(-1) - used[0], 400)
})

it("repeats a collection that has freed other garbage, but no ended node", () => {
  const { used } = memoryOf("buffer.mjs", { runs: 30, restarts: 0 }, freeingOther)
  assert.isBelow(Math.max(...used) - used[0], 400)
})

describe.each(Object.keys(nodes))("the ended nodes of %s", (file) => {
  it.each([
    { runs: 80, restarts: 0 },
    { runs: 1, restarts: 79 }
  ])("never keep 400 of their 1,600 MiB, with runs: $runs, restarts: $restarts", (starts) => {
    const { used } = memoryOf(file, starts)
    assert.lengthOf(used, 80)
    assert.isBelow(Math.max(...used) - used[0], 400)
  })
})
