import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { spawnSync } from "node:child_process"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"

/** Lets Node pass for an older one. */
const older = (version: string) =>
  `data:text/javascript,process=Object.create(process,{versions:{value:{node:'${version}'}}})`

/** Runs `glomers test 3b`, or another command, in a folder on a Node that passes for an old one. */
const testIn = Effect.fnUntraced(function* (
  cwd: string,
  command = "test",
  env: Record<string, string> = {},
  version = "20.20.2"
) {
  const { executable } = yield* Bundle
  const { signal, status, stderr, stdout } = spawnSync(
    process.execPath,
    ["--import", older(version), executable, command, "3b"],
    { cwd, encoding: "utf8", env: { ...process.env, ...env }, input: "typed\n" }
  )
  return { signal, status, stderr, stdout }
})

describeProgram("the workbench on an old Node", (it) => {
  it.effect.each(["test", "maelstrom"])("%s suggests a command that installs a newer Node", (command) =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const folder = yield* temporaryDirectory
      const needed = "glomers: the workbench needs Node 26 or later, and this is 20.20.2. npm can bring one along: "
      const direct = yield* testIn(folder, command, { npm_command: "" })
      assert.strictEqual(direct.status, 2)
      assert.strictEqual(direct.stderr, `${needed}npx -p node@26 node ${executable} ${command} 3b\n`)
      const { stderr } = yield* testIn(folder, command, { npm_command: "exec" })
      assert.strictEqual(stderr, `${needed}npx -p node@26 -p glomers glomers ${command} 3b\n`)
    })
  )

  it.effect("refuses a Node before 22.14 if no newer Node is installed", () =>
    Effect.gen(function* () {
      const { status, stderr } = yield* testIn(yield* temporaryDirectory, "test", {}, "22.13.1")
      assert.include(stderr, "the workbench needs Node 26 or later, and this is 22.13.1")
      assert.strictEqual(status, 2)
    })
  )

  it.effect("does not restart a program that calls the command line as a library", () =>
    Effect.sync(() => {
      const program = `console.log("started")
          const { Effect } = await import("effect")
          const { invoke } = await import("${new URL("../../support/cli/Invocation.ts", import.meta.url).href}")
          await import("${older("20.20.2")}")
          console.error((await Effect.runPromise(invoke(["check", "/dev/null/none"]))).stderr)`
      const { status, stderr, stdout } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], {
        encoding: "utf8"
      })
      assert.deepStrictEqual([status, stdout], [0, "started\n"])
      assert.include(stderr, "glomers: /dev/null/none")
    })
  )

  it.effect("tests many seeds with Node flags that worker threads do not accept", () =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const flags = ["--stack-trace-limit=50", "--harmony", "--title", "tests"]
      const test = ["test", "1", "--time-limit", "1", "--seeds", "1..2"]
      const options = { cwd: yield* temporaryDirectory, encoding: "utf8", timeout: 60_000 } as const
      assert.include(spawnSync(process.execPath, [...flags, executable, ...test], options).stdout, "2 of 2 valid")
    })
  )

  it.effect.each([
    { from: "20.20.2", to: "24.1.0", ends: "exit 7", status: 7, signal: null },
    { from: "24.18.1", to: "26.0.0", ends: "exit 7", status: 7, signal: null },
    { from: "20.20.2", to: "26.0.0", ends: "kill -TERM $$", status: null, signal: "SIGTERM" }
  ])("continues from $from on the project's node package $to, and exits as that process does: $ends", (example) =>
    Effect.gen(function* () {
      const { ends, from, signal, status, to } = example
      const fileSystem = yield* FileSystem.FileSystem
      const project = yield* temporaryDirectory
      const installed = `${project}/node_modules/node`
      yield* fileSystem.makeDirectory(`${installed}/bin`, { recursive: true })
      yield* fileSystem.writeFileString(`${installed}/package.json`, JSON.stringify({ version: to }))
      const script = `#!/bin/sh\ncat\nshift 3\necho "$@"\necho problem >&2\n${ends}\n`
      yield* fileSystem.writeFileString(`${installed}/bin/node`, script, { mode: 0o755 })
      assert.deepStrictEqual(yield* testIn(project, "test", {}, from), {
        status,
        signal,
        stdout: "typed\ntest 3b\n",
        stderr: "problem\n"
      })
    })
  )
})
