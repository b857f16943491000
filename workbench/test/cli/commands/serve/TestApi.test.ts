import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Layer } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { serve } from "../../../support/cli/commands/serve/serve.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

const services = Layer.merge(Bundle.layer, NodeServices.layer)

describe("a test that a page has started", () => {
  it.live("has the terminal's remarks on flags without an effect", () =>
    Effect.gen(function* () {
      const { add } = yield* serve(yield* temporaryDirectory)
      const remarksOn = (line: string) =>
        Effect.map(add({ arguments: line.split(" ") }), ({ remarks }) => remarks.join())
      assert.match(yield* remarksOn("4 --key-count 3"), /^--key-count has no effect on g-counter, only on /)
      assert.strictEqual(yield* remarksOn("3b --nodes a,b --node-count 5"), "--nodes has no effect with --node-count")
      assert.strictEqual(yield* remarksOn("5a --key-count 3"), "")
    }).pipe(Effect.scoped, Effect.provide(services))
  )

  it.live.each(["history.jsonl", "messages.jsonl"])("has one outcome if it is cancelled once %s is stored", (file) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const store = yield* temporaryDirectory
      const { add, endOf, url } = yield* serve(store)
      const test = yield* add({ arguments: ["6a", "--time-limit", "10"] })
      const found = fileSystem.glob(`*/*/${file}`, { root: store })
      yield* Effect.repeat(Effect.delay(found, "5 millis"), { until: (files) => files.length > 0 })
      const { runs } = yield* Effect.promise(async () => {
        await fetch(`${url}/api/tests/${test.id}`, { method: "DELETE" })
        return (await fetch(`${url}/api/runs`)).json()
      })
      // On a busy machine, the test may have its verdict before it is cancelled.
      const { run, state } = yield* endOf(test)
      assert.deepStrictEqual(
        [state, run?.verdict, runs.map(({ verdict }) => verdict)],
        state === "cancelled" ? ["cancelled", undefined, []] : ["ended", "valid", ["valid"]]
      )
    }).pipe(Effect.scoped, Effect.provide(services))
  )
})
