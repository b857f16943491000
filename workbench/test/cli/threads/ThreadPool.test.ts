import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"

describeProgram("the pool of threads", (it) => {
  it.effect("tests many seeds with Node flags that worker threads do not accept", () =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const flags = ["--stack-trace-limit=50", "--harmony", "--title", "tests"]
      const test = ["test", "1", "--time-limit", "1", "--seeds", "1..2"]
      const options = { cwd: yield* temporaryDirectory, encoding: "utf8", timeout: 60_000 } as const
      assert.include(spawnSync(process.execPath, [...flags, executable, ...test], options).stdout, "2 of 2 valid")
    })
  )
})
