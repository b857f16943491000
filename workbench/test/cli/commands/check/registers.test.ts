import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { dirname } from "node:path"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

/** Checks a file with a history in Knossos's form, whose operations follow each other. */
const checkFile = Effect.fnUntraced(function* (
  name: string,
  operations: ReadonlyArray<string>,
  ...flags: ReadonlyArray<string>
) {
  const fileSystem = yield* FileSystem.FileSystem
  const file = `${yield* temporaryDirectory}/${name}`
  const lines = operations.flatMap((operation) => {
    const [, type, f, value] = /(\w+) (\w+) (.*)/.exec(operation)!
    return ["invoke", type].map((each) => `{:process 0 :type :${each} :f :${f} :value ${value}}`)
  })
  yield* fileSystem.makeDirectory(dirname(file), { recursive: true })
  yield* fileSystem.writeFileString(file, lines.join("\n"))
  return yield* invoke(["check", "-w", "lin-kv", file, ...flags])
})

const check = (operations: ReadonlyArray<string>, ...flags: ReadonlyArray<string>) =>
  checkFile("register.edn", operations, ...flags)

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
      const { code, stderr } = yield* check(history)
      assert.strictEqual(code, 1)
      assert.strictEqual(/no operation wrote 0 .* --initial-value 0/.test(stderr), helps)
      assert.strictEqual((yield* check(history, "--initial-value", "0")).code, helps ? 0 : 1)
    })
  )

  it.effect.each([
    { file: "lin-kv/run/history.edn", operation: "ok read [1 0]" },
    { file: "copied.edn", operation: "ok cas [1 [0 2]]" },
    { file: "lin-kv/run/independent/1/history.edn", operation: "ok read 0" }
  ])("suggests no initial value for a history that may be Maelstrom's: $file", ({ file, operation }) =>
    Effect.map(checkFile(file, [operation]), ({ code, stderr, stdout }) => {
      assert.strictEqual(code, 1)
      assert.notInclude(stderr + stdout, "--initial-value")
    })
  )

  it.effect.each([
    { history: ["ok cas [0 1]", "ok cas [1 2]"], code: 0 },
    { history: ["info cas [0 1]", "fail cas [5 6]", "ok cas [1 2]"], code: 0 },
    { history: ["ok cas [0 1]", "ok cas [0 2]"], code: 1 },
    { history: ["ok cas [7 [0 1]]", "ok cas [8 [0 2]]"], code: 0 },
    { history: ["ok cas [7 [0 1]]", "ok cas [8 [1 2]]"], code: 1 }
  ])("judges a history of only cas: $history", ({ code, history }) =>
    Effect.map(check(history, "--initial-value", "0"), (checked) => assert.strictEqual(checked.code, code))
  )

  it.effect("rejects a read of the initial value after a write", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* check(["ok write 5", "ok read 0"], "--initial-value", "0")
      assert.strictEqual(code, 1)
      assert.notInclude(stderr + stdout, "--initial-value")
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
