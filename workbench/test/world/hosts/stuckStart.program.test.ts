import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import { parseOrThrow } from "../../../world/faults/Intervention.ts"
import { nodeOf, removeAll, write } from "../../support/world/guests/programs.ts"

afterAll(removeAll)

const test = (source: string, settings: Partial<JudgedTest.Settings> = {}) =>
  JudgedTest.run(
    { program: write({ "node.mjs": source }) },
    { workload: "echo", nodeCount: 1, timeLimit: "1 second", ...settings }
  )

/** An echo node on our library, whose layer runs this effect first. */
const building = (effect: string): string => {
  const src = join(import.meta.dirname, "../../../../src")
  return `import { Effect } from "effect"
    import { NodeRuntime } from "${src}/index.ts"
    import { Echo } from "${src}/protocol.ts"
    NodeRuntime.runMain(Echo.toLayer(Effect.as(${effect}, { echo: Effect.succeed })))`
}

describe("a program on our library", () => {
  it.effect("is told that its layer never finishes, instead of that it starts slowly", () =>
    Effect.map(Effect.flip(test(building(`Effect.forever(Effect.sleep("500 millis"))`))), ({ message }) => {
      assert.match(message, /^n0 did not answer init: .*; it is still building its layer, .*Effect\.forkScoped\?$/)
      assert.notMatch(message, /slowly|flushed/)
    })
  )

  it.effect("logs no warning after its layer is built", () =>
    Effect.map(test(building(`Effect.sleep("4 seconds")`), { timeLimit: "3 seconds" }), ({ record, result }) =>
      assert.deepStrictEqual([result.valid, record.logs], [true, { n0: [] }])
    )
  )
})

describe("the log of a simulated program has a last line without a newline", () => {
  const logs = `process.stderr.write("read\\nlocking"); process.stderr.write("...")`

  it.effect.each(["", `console.log("no message")`, "process.exit(1)"])("if the node fails: %j", (then) =>
    Effect.map(Effect.flip(test(`process.stdin.once("data", () => { ${logs}; ${then} })`)), (failure) =>
      assert.deepInclude(failure, { log: ["read", "locking..."] })
    )
  )

  it.effect("once for each start", () =>
    Effect.map(
      test(nodeOf("echo", logs), { interventions: parseOrThrow("0.2 crash n0, 0.4 restart n0") }),
      ({ record }) => assert.deepStrictEqual(record.logs["n0"], ["read", "locking...", "read", "locking..."])
    )
  )
})
