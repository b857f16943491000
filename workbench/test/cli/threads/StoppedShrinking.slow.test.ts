import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { go } from "../../../testbed/Toolchains.ts"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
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
      yield* assertAsUnshrunk([`${folder}/node.wasm`, "--", "keep"], remarkOn("ran out of memory"))
    })
  )
})
