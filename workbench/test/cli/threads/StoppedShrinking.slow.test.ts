import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { go } from "../../../testbed/Toolchains.ts"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../../support/cli/Printed.ts"
import { run } from "../../support/cli/Process.ts"
import { assertAsUnshrunk, drawingNode, remarkOn } from "../../support/cli/stoppedShrinking.ts"
import { runWith } from "../../support/Sources.ts"

describeProgram("a node that loops only in a smaller test", (it) => {
  it.effect("has the report of --no-shrink and a remark", () => assertAsUnshrunk([drawingNode], remarkOn("looped")))

  it.effect("has its steps printed, after every line that it logged in the whole run", () =>
    Effect.gen(function* () {
      const flags = ["3b", "--log-stderr", "--simulated", "--bin", drawingNode, "--out", yield* temporaryDirectory]
      const [plain, stopped] = [yield* run(["test", ...flags, "--no-shrink"]), yield* run(["test", ...flags])]
      assert.strictEqual(stopped.code, 1, stopped.stderr)
      assert.include(stopped.stdout, "WRONG")
      assert.include(plain.stderr, "learned")
      assert.include(stopped.stderr, plain.stderr)
    })
  )

  it.effect.skipIf(go === undefined)("keeps its verdict as WebAssembly too, whether or not the loop allocates", () =>
    Effect.gen(function* () {
      const folder = yield* temporaryDirectory
      yield* (yield* FileSystem.FileSystem).copyFile("workbench/test/fixtures/guests/drawsPeer.go", `${folder}/main.go`)
      yield* runWith({ GOOS: "wasip1", GOARCH: "wasm" }, folder, go, "build", "-o", "node.wasm", "main.go")
      const { printed } = yield* assertAsUnshrunk([`${folder}/node.wasm`], remarkOn("looped"))
      assert.strictEqual(printed.missedRaces, "goroutines")
      // V8 does not report the memory of WebAssembly. So the node fails at its next call, and the thread goes on.
      const flags = ["--time-limit", "5", "--seed", "1", "--simulated", "--json", "--out", folder]
      const test = (flag: string) => run(["test", "3b", ...flags, flag, "--bin", `${folder}/node.wasm`, "--", "keep"])
      const [plain, shrunk] = [yield* test("--no-shrink"), yield* test("--shrink")]
      assert.deepStrictEqual([plain.code, shrunk.code], [1, 1], shrunk.stderr)
      assert.deepStrictEqual(parsed(shrunk.stdout)[0].anomalies, parsed(plain.stdout)[0].anomalies)
    })
  )
})

describeProgram("a run whose shrinking was stopped, and whose page does not fit into the heap", (it) => {
  it.effect("keeps its verdict and its steps, and has a remark about the page", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const program = ["--simulated", "--bin", "workbench/test/fixtures/nodes/heavy-gossip.mjs"]
      const args = ["test", "3b", "--rate", "200", "--time-limit", "8", "--seed", "1", "--json", "--out", out]
      const { code, stderr, stdout } = yield* run([...args, ...program], { NODE_OPTIONS: "--max-old-space-size=150" })
      assert.strictEqual(code, 1, stderr)
      const [{ anomalies, remarks, stored }] = parsed(stdout)
      assert.isNotEmpty(anomalies[0].explanation.steps)
      assert.include(remarks, remarkOn("ran out of memory"))
      assert.match(remarks.at(-1), /^The report page is missing, because the JavaScript heap ran out/)
      assert.isFalse(yield* fileSystem.exists(`${stored}/report.html`))
      assert.deepStrictEqual(
        JSON.parse(yield* fileSystem.readFileString(`${out}/latest/results.json`)).remarks,
        remarks
      )
    })
  )
})
