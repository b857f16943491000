import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

/** Checks a history in Knossos's form, whose operations follow each other. */
const check = Effect.fnUntraced(function* (operations: ReadonlyArray<string>, ...flags: ReadonlyArray<string>) {
  const file = `${yield* temporaryDirectory}/register.edn`
  const lines = operations.flatMap((operation) => {
    const [, type, f, value] = /(\w+) (\w+) (.*)/.exec(operation)!
    return ["invoke", type].map((each) => `{:process 0 :type :${each} :f :${f} :value ${value}}`)
  })
  yield* (yield* FileSystem.FileSystem).writeFileString(file, lines.join("\n"))
  return yield* invoke(["check", "-w", "lin-kv", file, ...flags])
})

layer(NodeServices.layer, { excludeTestServices: true })("glomers check of a register", (it) => {
  it.effect.each([
    { history: ["ok read 0", "ok write 5", "ok read 5"], helps: true },
    { history: ["ok read 0", "ok write 7", "ok read 7", "ok write 0"], helps: true },
    { history: ["ok cas [0 1]", "ok cas [1 0]", "ok read 0"], helps: true },
    { history: ["info write 5", "ok write 6", "ok read 0"], helps: false },
    { history: ["ok write 0", "ok write 5", "ok read 0"], helps: false },
    { history: ["ok read 1"], helps: false }
  ])("suggests --initial-value 0 exactly if that explains the answer: $history", ({ helps, history }) =>
    Effect.gen(function* () {
      const { code, stdout } = yield* check(history)
      assert.strictEqual(code, 1)
      assert.strictEqual(/No operation wrote 0 .* --initial-value 0/.test(stdout), helps)
      assert.strictEqual((yield* check(history, "--initial-value", "0")).code, helps ? 0 : 1)
    })
  )

  it.effect("rejects a read of the initial value after a write", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* check(["ok write 5", "ok read 0"], "--initial-value", "0")
      assert.strictEqual(code, 1)
      assert.notInclude(stdout, "--initial-value")
    })
  )

  it.effect("only warns if every cas failed without an error", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* check(["ok write 1", "fail cas [2 3]", "ok read 1"])
      assert.strictEqual(code, 0)
      assert.include(stdout, "warning: never-succeeded: No cas operation succeeded")
    })
  )
})
