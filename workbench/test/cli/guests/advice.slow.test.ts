/** Programs as people write them, which run as processes: each runs in simulated time too, or is told why not. */
import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { ending, runWith } from "../../support/Sources.ts"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { go } from "../../../testbed/Toolchains.ts"

/** Runs `glomers test` on a program in a new folder. */
const test = Effect.fnUntraced(function* (file: string, source: string, ...args: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  yield* fileSystem.writeFileString(`${folder}/${file}`, source, { mode: 0o755 })
  const isGo = file.endsWith(".go")
  if (isGo) {
    yield* runWith({ GOOS: "wasip1", GOARCH: "wasm" }, folder, go!, "build", "-o", "node.wasm", file)
  }
  const { executable } = yield* Bundle
  return yield* ending({}, folder, executable, "test", ...args, "--bin", isGo ? "node.wasm" : file, "--time-limit", "1")
})

const testGo = Effect.fnUntraced(function* (name: string, ...args: ReadonlyArray<string>) {
  const source = yield* (yield* FileSystem.FileSystem).readFileString(`workbench/test/fixtures/guests/${name}.go`)
  return yield* test("main.go", source, ...args)
})

const script = (code: string) => `#!/usr/bin/env node\n${code}\n`

describeProgram("glomers test", (it) => {
  const withGo = it.effect.skipIf(go === undefined)

  withGo("gives a node in WebAssembly a temporary folder", () =>
    Effect.map(testGo("temporaryLog", "1"), ({ code, output }) => assert.strictEqual(code, 0, output))
  )

  withGo("says that nodes in WebAssembly have equal process ids, if their ids collide", () =>
    Effect.map(testGo("processIds", "2", "--rate", "50"), ({ code, output }) => {
      assert.strictEqual(code, 1)
      assert.match(output, /same process id \(os\.Getpid\(\) is 3 in Go\): build ids from the node's name/)
    })
  )

  withGo("names the usual cause of a loop that never waits, and tries no further seed", () =>
    Effect.map(testGo("spins", "1", "--seeds", "1..4"), ({ code, output }) => {
      assert.strictEqual(code, 2)
      assert.match(output, /has computed for 10s.*select with an empty default.*as processes/)
      assert.lengthOf(output.match(/has computed for/g)!, 1, output)
    })
  )

  it.effect("refuses a node in TypeScript that has an enum, as Node does", () =>
    Effect.gen(function* () {
      const source = yield* (yield* FileSystem.FileSystem).readFileString("workbench/test/fixtures/guests/enum.ts")
      const { code, output } = yield* test("node.ts", source, "1", "--simulated")
      assert.strictEqual(code, 2, output)
      assert.match(output, /cannot load node\.ts:3: TypeScript enum .*; bundle the file first/)
    })
  )

  it.effect("says in one line which syntax of TypeScript Node cannot transform", () =>
    Effect.map(
      test("node.ts", 'const type: string = "init"\nmodule Kind { export const init = 1 }', "1", "--simulated"),
      ({ code, output }) => {
        assert.strictEqual(code, 2)
        assert.match(
          output,
          /^glomers: .*n0 cannot load .*node\.ts:2: `module` keyword .*; bundle the file first, or run it as processes.*\n$/
        )
      }
    )
  )

  for (const [how, flags] of Object.entries({ "as a process": [], "in simulated time": ["--simulated"] })) {
    it.effect.each(["", "\\n"])(`shows the last words of a node on stdout, ${how}: ending with '%s'`, (end) =>
      Effect.gen(function* () {
        const source = script(`process.stdout.write("cannot open the log file${end}", () => process.exit(0))`)
        const { code, output } = yield* test("node.mjs", source, "1", ...flags)
        assert.strictEqual(code, 2)
        assert.match(output, /: cannot open the log file\n$/)
      })
    )

    it.effect(`shows the lines of stderr without colour codes, even if the last has no newline, ${how}`, () =>
      Effect.gen(function* () {
        const source = script(String.raw`console.error("\x1b[0m\x1b[1m\x1b[31merror\x1b[0m: something is missing")
          process.stderr.write("\x1b[38;5;9mgiving up", () => process.exit(1))`)
        const { output } = yield* test("node.mjs", source, "1", ...flags)
        assert.match(output, /Its last lines on stderr:\n {2}error: something is missing\n {2}giving up\n$/)
      })
    )
  }
})
