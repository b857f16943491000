import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { start } from "../../support/cli/Process.ts"

describeProgram("a command that is killed", (it) => {
  it.effect("leaves no process behind, even if its Node needs a flag for WebAssembly", () =>
    Effect.gen(function* () {
      const server = yield* start(["serve", yield* temporaryDirectory, "--port", "0"])
      const [address] = /http:\/\/[\w.]+:\d+/.exec(yield* server.line)!
      yield* server.signal("SIGKILL")
      // A surviving child would keep stderr open.
      yield* Effect.timeout(server.ending, "1 minute")
      assert.isFalse(yield* Effect.isSuccess(Effect.tryPromise(() => fetch(address))))
    })
  )
})
