import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { invoke } from "../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { removeAll, write } from "../support/world/guests/programs.ts"

afterAll(removeAll)

/**
 * The number of errors that `test` reports, and that `check` reports. The node throws at 50 requests, after `waiting`.
 * The latency excuses any error that the node has waited for.
 */
const countsOf = Effect.fnUntraced(function* (waiting: string) {
  const source = `import { Node } from "${import.meta.dirname}/../../cli/commands/init/templates/js/maelstrom.mjs"
    const node = new Node()
    let count = 0
    node.on("generate", async () => {
      const id = ++count
      if (id % 10 === 0 && id <= 500) {
        ${waiting}
        throw new Error("oops")
      }
      return { id }
    })
    node.run()`
  const out = yield* temporaryDirectory
  const flags = "--node-count 1 --concurrency 2 --rate 200 --time-limit 5 --latency 50 --simulated --json".split(" ")
  const bin = ["--bin", write({ "node.mjs": source }), "--out", out]
  const test = yield* withoutThreads(out)(invoke(["test", "-w", "unique-ids", ...bin, ...flags]))
  const check = yield* invoke(["check", `${out}/latest`, "--json"])
  return [test, check].map(({ stdout }) => {
    const [{ warnings }] = parsed(stdout)
    const reported = warnings.filter(({ name }) => name === "unknown-outcome")
    return reported.reduce((sum, { finding }) => sum + finding.count, 0)
  })
}, Effect.provide(NodeServices.layer))

describe("in a test with late messages, an error of unknown outcome", () => {
  it.live("is reported if the node answers at once, even if it has read the request late", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* countsOf(""), [50, 50])
    })
  )

  it.live("is not reported if the node has waited, however briefly", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* countsOf("await new Promise(setImmediate)"), [0, 0])
    })
  )
})
