import { spawnSync } from "node:child_process"
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, join } from "node:path"
import { afterAll, assert, describe, it, onTestFinished, vi } from "@effect/vitest"
import { Effect } from "effect"
import * as ProgramFile from "../../../world/guests/ProgramFile.ts"
import * as JudgedTest from "../../../run/JudgedTest.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { hasLockStep } from "../../support/world/guests/lockstep/probes.ts"

const folder = mkdtempSync(join(tmpdir(), "glomers-"))
afterAll(() => rmSync(folder, { recursive: true }))

const file = (name: string, content: string, mode = 0o644) => {
  const path = join(folder, name)
  writeFileSync(path, content, "latin1")
  chmodSync(path, mode)
  return path
}

const echo = join(import.meta.dirname, "../../fixtures/guests/echo.wasm")

describe("a program's file", () => {
  it("is recognised by its content, or by its name if it is a script", () => {
    const kinds = [
      echo,
      file("module.txt", "\0asm\x01\0\0\0"),
      file("node.mts", ""),
      file("node", "#!/usr/bin/env node\n"),
      file("node.rb", ""),
      file("echo", "\x7fELF"),
      file("node.py", "print()")
    ].map(ProgramFile.kindOf)
    assert.deepStrictEqual(kinds, ["webassembly", "webassembly", "javascript", "javascript", "ruby", "other", "other"])
  })

  /** Puts commands on the `PATH` until the test ends. */
  const install = (...commands: ReadonlyArray<string>) => {
    commands.forEach((command) => file(command, "", 0o755))
    vi.stubEnv("PATH", `${folder}${delimiter}${process.env["PATH"]}`)
    onTestFinished(() => void vi.unstubAllEnvs())
  }

  it.each([
    ["names a runtime that runs only as processes", "/usr/bin/env bun", 0o755],
    ["names a command that is missing", "/usr/bin/env -S no-such-runtime run", 0o755],
    ["names a file that is missing", "/no/such/deno", 0o755],
    ["names a tool that starts another process", "/usr/bin/env -S npx deno run", 0o755],
    ["has arguments that env does not split", "/usr/bin/env deno run", 0o755],
    ["ends with CRLF", "/usr/bin/env -S deno run\r", 0o755],
    ["is in a file that is not executable", "/usr/bin/env -S deno run", 0o644]
  ])("in TypeScript runs as a module if its first line %s", (_, interpreter, mode) => {
    install("bun", "deno", "npx")
    assert.strictEqual(ProgramFile.kindOf(file("node.ts", `#!${interpreter}\n`, mode)), "javascript")
  })

  it.skipIf(!hasLockStep).each([
    ["/usr/bin/env -S deno run", "node.ts", "other"],
    ["/usr/bin/env -S NO_COLOR=1 deno run", "node.ts", "other"],
    [`${folder}/deno run`, "node.js", "other"],
    ["/usr/bin/env bun", "node", "other"],
    ["/usr/bin/env jruby", "node.rb", "other"],
    ["/srv/my-node/.venv/bin/python", "node.py", "other"],
    ["/usr/bin/env -S npx tsx", "node.ts", "javascript"],
    ["/usr/bin/nodejs", "node.js", "javascript"]
  ])("runs in the interpreter that its first line names: %s", (interpreter, name, kind) => {
    install("deno", "jruby")
    assert.strictEqual(ProgramFile.kindOf(file(name, `#!${interpreter}\n`, 0o755)), kind)
  })

  it.effect.each([
    ["\x7fELF…\xff Go buildinf:…", /is built from Go .*: GOOS=wasip1 GOARCH=wasm go build -o node\.wasm \.$/],
    ["\xcf\xfa\xed\xfe…/rustc/9fc6b4312/library…", /is built from Rust .*: cargo build .* --target wasm32-wasip1$/],
    ["MZ…GCC: (Debian)…/usr/src/rustc-1.63.0/library…", /is built from Rust .*: cargo build/],
    ["MZ…GCC: (GNU) 14.2.0…", /is built from C or C\+\+ .*: clang --target=wasm32-wasip1/],
    ["MZ…", /is built for this machine; .*, which Go, Rust, C and Zig compile to$/],
    ["print()\n", /cannot run in simulated time, as it is neither a program nor a script that begins with #!$/]
  ] as const)("that cannot run in lock step gets advice on building for simulated time: %j", ([content, message]) =>
    Effect.gen(function* () {
      const problem = yield* Effect.flip(ProgramFile.check(file("program", content)))
      assert.match(problem.message, message)
      assert.notInclude(problem.message, "\n")
    })
  )

  it("in JavaScript gets advice on passing the required Node flags to Vitest", () => {
    const module = join(import.meta.dirname, "../../../world/guests/ProgramFile.ts")
    const script = `
      import { Effect } from "effect"
      import { start } from ${JSON.stringify(module)}
      console.log((await Effect.runPromise(Effect.flip(start({ program: ${JSON.stringify(file("node.mjs", ""))} })))).message)`
    const { stdout } = spawnSync("node", ["--input-type=module", "--eval", script], { encoding: "utf8" })
    assert.match(stdout, /needs Node\.js started with --experimental-vm-modules .*, in Vitest with test\.execArgv\n$/)
  })

  it("has a digest that changes with each module that it imports by a relative path", () => {
    file("parts.ts", "export const parts = 1")
    const main = file("main.ts", 'import { parts } from "./parts.ts"\nimport "./missing.ts"')
    const before = ProgramFile.digest(main)
    assert.strictEqual(ProgramFile.digest(main), before)
    file("parts.ts", "export const parts = 2")
    assert.notStrictEqual(ProgramFile.digest(main), before)
  })
})

describe("nodes that run a program in WebAssembly", () => {
  it.effect("are tested in simulated time, with the same messages each time", () =>
    Effect.gen(function* () {
      const test = JudgedTest.run({ program: echo }, { workload: "echo", nodeCount: 3, timeLimit: "10 seconds" })
      const [first, second] = yield* Effect.all([test, test])
      assert.isTrue(first.result.valid)
      assert.isAbove(first.record.journal.length, 100)
      assert.strictEqual(JSON.stringify(first.record), JSON.stringify(second.record))
    })
  )

  it.effect.each([
    { what: "does not exist", file: "nowhere.wasm", problem: /nowhere\.wasm: there is no such file$/ },
    { what: "is a folder", file: "", problem: /: is a folder, expected the program in it$/ }
  ])("fail to start if the program $what", ({ file, problem }) =>
    Effect.gen(function* () {
      const nodes = { program: join(folder, file) }
      const error = yield* Effect.flip(Simulation.run(nodes, { size: 1 }, () => Effect.void))
      assert.match(error.message, /^n0 could not be started: /)
      assert.match(error.message, problem)
    })
  )
})
