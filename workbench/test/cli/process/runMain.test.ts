import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { spawnSync } from "node:child_process"
import { teardown } from "../../../cli/process/runMain.ts"
import { Invalid } from "../../../plan/CannotRun.ts"

describe("exit code 1", () => {
  it("is given for a verdict, and not for an unexpected error or a defect", () => {
    const codes: Array<number> = []
    for (const exit of [Exit.fail(new Invalid()), Exit.fail(new Error("unexpected")), Exit.die("defect")]) {
      teardown<unknown, never>(exit, (code) => codes.push(code))
    }
    assert.deepStrictEqual(codes, [1, 2, 2])
  })

  it("is not given for an uncaught exception", () => {
    const program = `
      import * as Effect from "effect/Effect"
      import { runMain } from "./workbench/cli/process/runMain.ts"
      runMain(Effect.never)
      setImmediate(() => { throw new Error("uncaught") })`
    assert.strictEqual(spawnSync(process.execPath, ["--input-type=module", "--eval", program]).status, 2)
  })
})
