import { spawn } from "node:child_process"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { init } from "../../../support/cli/Process.ts"

/** A node whose stderr is never read, and its exit. */
const start = Effect.fnUntraced(function* () {
  const { executable } = yield* Bundle
  const node = yield* Effect.acquireRelease(
    Effect.sync(() => spawn(process.execPath, [executable, "node", "1"])),
    (node) => Effect.sync(() => node.kill("SIGKILL"))
  )
  // Input for a process that has ended is lost, which does not fail the test.
  node.stdin.on("error", () => {})
  const exit = Effect.callback<number | null>((resume) => {
    node.once("exit", (code) => resume(Effect.succeed(code)))
  })
  return { node, exit }
})

const garbage = `{"no message": true}\n`.repeat(100_000)

layer(Bundle.layer, { excludeTestServices: true })("a node whose stderr is not read", (it) => {
  it.effect.each(["the end of stdin", "SIGTERM"])("ends with %s", (end) =>
    Effect.gen(function* () {
      const { exit, node } = yield* start()
      node.stdin.write(init + garbage)
      yield* Effect.callback<void>((resume) => {
        node.stdout.once("data", () => resume(Effect.void))
      })
      if (end === "SIGTERM") {
        node.kill("SIGTERM")
      } else {
        node.stdin.end()
      }
      assert.strictEqual(yield* exit, 0)
    })
  )
})
