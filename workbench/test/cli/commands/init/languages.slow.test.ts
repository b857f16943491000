import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import { type Language, languageNames, languages } from "../../../../cli/templates/Language.ts"
import { hasLockStep } from "../../../support/world/guests/lockstep/probes.ts"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { addHandlers } from "../../../support/cli/commands/init/handlers.ts"
import { ownTestCases, runOwnTest } from "../../../support/cli/commands/init/ownTestCases.ts"
import { asProcess, failedCases, inSimulatedTime } from "../../../support/cli/commands/init/protocolCases.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { once } from "../../../support/once.ts"
import { go, goEnvironment as env, rust } from "../../../../testbed/Toolchains.ts"

const sh = (command: string, cwd?: string) => spawnSync("sh", ["-c", command], { cwd, env, encoding: "utf8" })

const run = (command: string, cwd: string) =>
  execFileSync("sh", ["-c", command], { cwd, env, encoding: "utf8", stdio: "pipe" })

/** Whether this machine has the first program of a language's command. */
const isThere = ({ test }: Language) => sh(`command -v ${test.split(" ")[0]}`).status === 0

/** Whether this machine can run a language in simulated time. */
const canSimulate = {
  ts: true,
  js: true,
  python: hasLockStep,
  go: go !== undefined,
  rust: rust !== undefined,
  ruby: hasLockStep,
  java: hasLockStep
}

/** The folder of a built node with the handlers of the cases. It is for challenge 5b, which has the most calls. */
const built = (name: keyof typeof languages) =>
  once(
    `template-${name}`,
    Effect.fnUntraced(function* (folder) {
      const { build }: Language = languages[name]
      run(`node ${(yield* Bundle).executable} init 5b --lang ${name}`, folder)
      addHandlers(name, folder)
      // `workbench/test/exports/package.slow.test.ts` installs the packages of the node in TypeScript, and tests it.
      if (build !== undefined && name !== "ts") {
        run(build, folder)
      }
    })
  )

/** The commands of a README that run a test in simulated time, except those that install something. */
const simulation = (name: keyof typeof languages, test: string): string => {
  if (name === "rust") {
    // The README builds with cargo for a target that rustup installs; the target of a distribution needs neither.
    return `${rust!.rustc} --edition 2021 --target ${rust!.target} -o node.wasm src/main.rs\n${test} --bin node.wasm`
  }
  const { build, simulated }: Language = languages[name]
  return simulated(test)
    .filter((command) => command !== build && !command.startsWith("npm install"))
    .join("\n")
}

describeProgram("a node of glomers init", (it) => {
  for (const name of languageNames) {
    const language: Language = languages[name]
    const hasTools = isThere(language)

    for (const { action, behaviour, verify } of ownTestCases) {
      it.effect.skipIf(!hasTools)(`in ${name} has its own test, which ${behaviour}`, () =>
        Effect.gen(function* () {
          verify(yield* runOwnTest(name, yield* built(name), action), name)
        })
      )
    }

    it.effect.skipIf(!hasTools)(`in ${name} follows the protocol as a process`, () =>
      Effect.gen(function* () {
        const folder = yield* built(name)
        if (name !== "ts") {
          const test = `node ${(yield* Bundle).executable} test 1 --json --time-limit 1 --bin ${language.bin}`
          assert.include(run(test, folder), '"valid":true')
        }
        assert.deepStrictEqual(yield* failedCases(name, asProcess(`${folder}/${language.bin}`)), [])
      })
    )

    it.effect.skipIf(!hasTools || !canSimulate[name])(`in ${name} follows the protocol in simulated time`, () =>
      Effect.gen(function* () {
        const folder = yield* built(name)
        if (name !== "ts") {
          const test = `node ${(yield* Bundle).executable} test 1 --json`
          assert.include(run(simulation(name, test), folder), '"valid":true')
        }
        const program = `${folder}/${name === "go" || name === "rust" ? "node.wasm" : language.bin}`
        assert.deepStrictEqual(yield* failedCases(name, inSimulatedTime(program)), [])
      })
    )
  }

  it.effect("in js has its own test, which shows no broken pipe if the node keeps sending", () =>
    Effect.gen(function* () {
      // The node's next message races with the end of the test, so one run could miss the error.
      for (const { code, output } of yield* Effect.replicateEffect(runOwnTest("js", yield* built("js"), "gossip"), 8)) {
        assert.strictEqual(code, 0, output)
        assert.notInclude(output, "EPIPE")
      }
    })
  )

  it.effect("in js has its own test, which lets the node clean up after SIGTERM", () =>
    Effect.gen(function* () {
      // Two signals in quick succession can arrive as one, so one run could miss a second signal.
      for (const { output } of yield* Effect.replicateEffect(runOwnTest("js", yield* built("js"), "linger"), 4)) {
        assert.include(output, "cleaned up")
      }
    })
  )

  it.effect.skipIf(go === undefined)("in Go has no data race, if the race detector is available", ({ skip }) =>
    Effect.gen(function* () {
      const folder = yield* built("go")
      const { bin, build } = languages.go.withRaceDetector
      // The race detector needs a C compiler.
      if (sh(build, folder).status !== 0) {
        skip("go build -race does not work here")
      }
      assert.deepStrictEqual(yield* failedCases("go", asProcess(`${folder}/${bin}`, { GORACE: "halt_on_error=1" })), [])
    })
  )

  it.effect.skipIf(go === undefined)("in Go with a missing lock is led to the race by what the tests print", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const cwd = yield* temporaryDirectory
      const glomers = `node ${(yield* Bundle).executable}`
      sh(`${glomers} init 2 --lang go`, cwd)
      const code = (yield* fileSystem.readFileString(`${cwd}/main.go`)).replace('"id": 0', '"id": next()')
      const next = "var count int\nfunc next() int { count++; id := count; time.Sleep(time.Second / 20); return id }"
      const racy = `${code.replace(/^package main$/m, '$&\nimport "time"')}${next}`
      yield* fileSystem.writeFileString(`${cwd}/main.go`, racy)
      const test = `${glomers} test 2 --node-count 1 --concurrency 4 --rate 40 --time-limit 0.5`
      const simulated = sh(
        `GOOS=wasip1 GOARCH=wasm go build -o node.wasm . && ${test} --bin node.wasm --seeds 1..1`,
        cwd
      )
      assert.match(simulated.stdout, /1 of 1 valid.*\nWebAssembly never interrupts a goroutine/s)
      assert.notInclude(simulated.stdout, "confidence")
      // The node is no counter, so these runs fail for another reason than the race.
      for (const flags of ["--no-shrink", "--seeds 1..1"]) {
        const failed = sh(`${glomers} test 4 --bin node.wasm --node-count 1 --strict --rate 1 ${flags}`, cwd)
        assert.strictEqual(failed.status, 1)
        assert.match(failed.stdout, /To find data races:\n.* -race .*\n(?=.* --rate 1000 ).* --time-limit 5 /)
      }

      const { status, stdout } = sh(simulated.stdout.split("To find data races:")[1]!, cwd)
      const line = racy.split("\n").length
      assert.match(
        stdout,
        new RegExp(`data-race: .*\n +in n0, a \\w+ at main.go:${line} races with a \\w+ at main.go:${line}`)
      )
      assert.notInclude(stdout, "built without")
      assert.strictEqual(status, 1)
      assert.match(sh(`go build -o node . && ${test} --bin ./node`, cwd).stdout, /built without Go's race detector/)
    })
  )
})
