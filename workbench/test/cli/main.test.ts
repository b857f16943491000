import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { Bundle, describeProgram } from "../support/cli/Bundle.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { start } from "../support/cli/Process.ts"

describeProgram("the command", (it) => {
  it.effect("leaves no process behind if it is killed", () =>
    Effect.gen(function* () {
      const server = yield* start(["serve", yield* temporaryDirectory, "--port", "0"])
      const [address] = /http:\/\/[\w.]+:\d+/.exec(yield* server.line)!
      yield* server.signal("SIGKILL")
      // A surviving child would keep stderr open.
      yield* Effect.timeout(server.ending, "1 minute")
      assert.isFalse(yield* Effect.isSuccess(Effect.tryPromise(() => fetch(address))))
    })
  )

  it.effect("reads a descriptor that it has inherited", () =>
    Effect.gen(function* () {
      const cwd = yield* temporaryDirectory
      const entries = ["invoke", "ok"].map((type) => `{:process 0 :type :${type} :f :write :value [1 5]}\n`)
      writeFileSync(`${cwd}/history`, entries.join(""))
      const command = [process.execPath, (yield* Bundle).executable, "check", "/dev/fd/3", "-w", "lin-kv"]
      const { status, stderr } = spawnSync("sh", ["-c", 'exec "$@" 3< history', "sh", ...command], {
        cwd,
        encoding: "utf8",
        timeout: 120_000
      })
      assert.strictEqual(status, 0, stderr)
    })
  )
})
