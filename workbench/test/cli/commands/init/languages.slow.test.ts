import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import { type Language, languageNames, languages } from "../../../../cli/templates/Language.ts"
import { hasLockStep } from "../../../support/world/guests/lockstep/probes.ts"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { buildRust, go, goEnvironment as env, rust } from "../../../../testbed/Toolchains.ts"

const sh = (command: string, cwd?: string) => spawnSync("sh", ["-c", command], { cwd, env, encoding: "utf8" })

/** Whether this machine has the first program of a language's command. */
const isThere = ({ test }: Language) => sh(`command -v ${test.split(" ")[0]}`).status === 0

/** A series of requests for a node on its own. */
const inputOf = (bodies: ReadonlyArray<object>) =>
  bodies.map((body) => JSON.stringify({ src: "c1", dest: "n1", body })).join("\n")
const init = { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] }
const echoes = Array.from({ length: 20 }, (_, index) => ({ type: "echo", msg_id: index + 2, echo: "hello" }))

/** Values that JSON cannot express, in the languages in which encoding them throws an exception. */
const unencodable = {
  python: { value: "{1}", error: /TypeError.*set/ },
  js: { value: "1n", error: /TypeError.*BigInt/ },
  ruby: { value: "Float::NAN", error: /NaN/ }
}

describeProgram("a node of glomers init", (it) => {
  // Nodes in TypeScript need the package itself, which `workbench/test/exports/package.slow.test.ts` installs.
  for (const name of languageNames.filter((each) => each !== "ts")) {
    const language: Language = languages[name]
    const title = `in ${name} passes its own test, and is a valid node`
    if (!isThere(language)) {
      it.effect.skip(`${title}: its tools are not installed`, () => Effect.void)
      continue
    }
    it.effect(title, () =>
      Effect.gen(function* () {
        const { executable } = yield* Bundle
        const cwd = yield* temporaryDirectory
        const run = (command: string) =>
          execFileSync("sh", ["-c", command], { cwd, env, encoding: "utf8", stdio: "pipe" })
        // This workload has the most calls.
        run(`node ${executable} init 5b --lang ${name}`)
        run(language.test)
        run(language.build ?? "true")
        assert.include(run(`node ${executable} test 1 --time-limit 1 --bin ${language.bin}`), "valid")

        // Requests before init are refused.
        const reply = JSON.parse(run(`echo '${inputOf([{ type: "poll", msg_id: 7 }])}' | ${language.bin}`))
        assert.deepInclude(reply, { src: "n1", dest: "c1" })
        assert.deepInclude(reply.body, { type: "error", code: 11, in_reply_to: 7 })

        // Requests that arrive together with init are handled after it, whichever thread is quicker.
        for (let time = 0; time < 3; time++) {
          const replies = run(`echo '${inputOf([init, ...echoes])}' | ${language.bin}`)
          assert.lengthOf(replies.match(/hello/g) ?? [], echoes.length)
        }
      })
    )
  }

  for (const [name, { error, value }] of Object.entries(unencodable)) {
    const language: Language = languages[name as keyof typeof unencodable]
    it.effect.skipIf(!isThere(language))(`in ${name} answers with error 13 if its reply is not JSON`, () =>
      Effect.gen(function* () {
        const fileSystem = yield* FileSystem.FileSystem
        const cwd = yield* temporaryDirectory
        sh(`node ${(yield* Bundle).executable} init 2 --lang ${name}`, cwd)
        const file = `${cwd}/${language.handlers}`
        const code = yield* fileSystem.readFileString(file)
        const reply = language.reply(["id", "number"])
        yield* fileSystem.writeFileString(file, code.replace(reply, reply.replace("0", value)))
        const { stdout } = sh(`echo '${inputOf([init, { type: "generate", msg_id: 2 }])}' | ${language.bin}`, cwd)
        const { body } = parsed(stdout).at(-1)
        assert.deepInclude(body, { type: "error", code: 13, in_reply_to: 2 })
        assert.match(body.text, error)
      })
    )
  }

  /** Writes a node and runs the commands of its README for simulated time, except for the build if there is another. */
  const simulate = Effect.fnUntraced(function* (
    lang: "go" | "java" | "js" | "python" | "rust",
    build?: (folder: string) => void
  ) {
    const { executable } = yield* Bundle
    const cwd = yield* temporaryDirectory
    sh(`node ${executable} init 5b --lang ${lang}`, cwd)
    build?.(cwd)
    const commands = languages[lang].simulated(`node ${executable} test 1 --json`)
    const line = build === undefined ? commands.join("\n") : `node ${executable} test 1 --json --bin node.wasm`
    const { stderr, stdout } = sh(line, cwd)
    assert.include(stdout, '"valid":true', stderr)
  })

  it.effect("in JavaScript is valid in simulated time", () => simulate("js"))

  for (const lang of ["python", "java"] as const) {
    it.effect.skipIf(!hasLockStep || !isThere(languages[lang]))(`in ${lang} is valid in simulated time`, () =>
      simulate(lang)
    )
  }

  it.effect.skipIf(go === undefined)("in Go is valid in simulated time, if Go is 1.21 or later", () => simulate("go"))

  // Its README builds it with cargo for a target that rustup installs; the one of a distribution needs neither.
  it.effect.skipIf(rust === undefined)("in Rust is valid in simulated time, if the WASI target is installed", () =>
    simulate("rust", buildRust)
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

  it.effect.skipIf(go === undefined)("in Go has no data race, if the race detector is available", ({ skip }) =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const cwd = yield* temporaryDirectory
      sh(`node ${executable} init 1 --lang go`, cwd)
      // The race detector needs a C compiler.
      if (sh("go build -race -o node .", cwd).status !== 0) {
        skip("go build -race does not work here")
      }
      const { status, stderr, stdout } = sh(`echo '${inputOf([init, ...echoes])}' | ./node`, cwd)
      assert.strictEqual(status, 0, stderr)
      assert.lengthOf(stdout.match(/hello/g) ?? [], echoes.length)
    })
  )
})
