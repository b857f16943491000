import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run } from "../../../support/cli/Process.ts"

describeProgram("glomers test", (it) => {
  it.effect("runs a hundred fully connected nodes in 140 MB of heap", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const cluster = ["--node-count", "100", "--topology", "total", "--time-limit", "1", "--rate", "5"]
      const { code, stderr } = yield* run(["test", "3b", ...cluster, "--out", out], {
        NODE_OPTIONS: "--max-old-space-size=140"
      })
      assert.notInclude(stderr, "heap")
      assert.strictEqual(code, 0)
    })
  )
})
