import { chmodSync, cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import * as Process from "../../support/cli/Process.ts"

const right = readFileSync(`${import.meta.dirname}/../../fixtures/nodes/echo.mjs`, "utf8")
const wrong = right.replace("body.echo", '"wrong"')

/** A folder with the projects `a`, whose `node.mjs` is wrong, and `b`, whose `node.mjs` is right. */
const projects = Effect.gen(function* () {
  const root = yield* temporaryDirectory
  const save = (file: string, text: string): void => {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), text)
    chmodSync(join(root, file), 0o755)
  }
  save("a/node.mjs", wrong)
  save("b/node.mjs", right)
  const glomers = Effect.fnUntraced(function* (folder: string, line: string) {
    const { ending, output } = yield* Process.start(line.split(" "), { cwd: join(root, folder) })
    return { stdout: yield* output, ...(yield* ending) }
  }, Effect.scoped)
  const exitsWith = Effect.fnUntraced(function* (expected: number, folder: string, line: string) {
    const { code, stderr, stdout } = yield* glomers(folder, line)
    assert.strictEqual(code, expected, `${line} in ${folder}\n${stdout}\n${stderr}`)
    return stderr
  })
  return { root, save, exitsWith }
})

const test = "test 1 --time-limit 0.3 --rate 20 --no-shrink"
const simulated = "--bin ./node.mjs --simulated"

describeProgram("a repeat of a stored run", (it) => {
  it.effect.each([simulated, "--bin node -- node.mjs"])("runs the tested program from any folder: %s", (program) =>
    Effect.gen(function* () {
      const { exitsWith, root } = yield* projects
      yield* exitsWith(1, "a", `${test} ${program}`)
      assert.notInclude(readFileSync(`${root}/a/store/latest/results.json`, "utf8"), root)
      const stderr = yield* exitsWith(1, "b", "replay ../a/store/latest")
      assert.include(stderr, "was tested in ../a")
      assert.notInclude(stderr, "has changed")
      // The repeat was stored in the other project, and still belongs to the first.
      yield* exitsWith(1, ".", "replay b/store/latest")
    })
  )

  it.effect("notices the mended program of a project that was moved with its store", () =>
    Effect.gen(function* () {
      const { exitsWith, root, save } = yield* projects
      yield* exitsWith(1, "a", `${test} ${simulated} --out runs/first`)
      yield* exitsWith(0, "b", "pinpoint ../a/runs/first/latest --at-most 1")
      renameSync(`${root}/a`, `${root}/moved`)
      save("moved/node.mjs", right)
      assert.include(yield* exitsWith(0, "moved", "replay runs/first/latest"), "./node.mjs has changed")
    })
  )

  it.effect.each([simulated, "--bin node -- node"])(
    "runs the tested program if the run was kept at another depth: %s",
    (program) =>
      Effect.gen(function* () {
        const { exitsWith, root, save } = yield* projects
        save("node.mjs", right)
        save("a/node.js", 'import("./node.mjs")')
        yield* exitsWith(1, "a", `${test} ${program}`)
        for (const kept of ["bugs/one", "artifacts/store/echo/one"]) {
          cpSync(`${root}/a/store/latest`, `${root}/a/${kept}`, { recursive: true, dereference: true })
          yield* exitsWith(1, "a", `replay ${kept} --out ${root}/runs`)
        }
        // The project and its artifacts are elsewhere on another machine.
        renameSync(`${root}/a`, `${root}/moved`)
        yield* exitsWith(1, "moved", "replay artifacts/store/echo/one")
      })
  )

  it.effect("is refused with the reason if only another program has that name", () =>
    Effect.gen(function* () {
      const { exitsWith, root, save } = yield* projects
      yield* exitsWith(1, "a", `${test} ${simulated}`)
      rmSync(`${root}/a/node.mjs`)
      assert.include(yield* exitsWith(2, "b", "replay ../a/store/latest"), "was tested in another folder")
      save("b/node.mjs", wrong)
      yield* exitsWith(1, "b", "replay ../a/store/latest")
    })
  )

  it.effect("finds the program of an earlier release's run beside its store, or else in the current folder", () =>
    Effect.gen(function* () {
      const { exitsWith, root, save } = yield* projects
      yield* exitsWith(1, "a", `${test} ${simulated}`)
      const file = `${root}/a/store/latest/results.json`
      const { workingFolder: _unknown, ...results } = JSON.parse(readFileSync(file, "utf8"))
      writeFileSync(file, JSON.stringify({ ...results, format: { name: "run", version: 7, since: "0.11.0" } }))
      cpSync(`${root}/a/store/latest`, `${root}/elsewhere`, { recursive: true, dereference: true })
      yield* exitsWith(1, "b", "replay ../a/store/latest")
      save("a/node.mjs", `${wrong}\n// Edited.`)
      yield* exitsWith(2, "b", "replay ../a/store/latest")
      yield* exitsWith(1, "a", "replay store/latest")
      yield* exitsWith(1, "a", "replay ../elsewhere")
    })
  )

  it.effect("needs the folder of its test if the way to it leads through the root, and does not name it", () =>
    Effect.gen(function* () {
      const { exitsWith, root, save } = yield* projects
      // The program's path is relative to the root of the file system, in which the test runs.
      const [top, bin] = ["../".repeat(20), `.${root}/a/node.mjs`]
      yield* exitsWith(1, top, `${test} --bin ${bin} --simulated --out ${root}/runs`)
      assert.hasAllKeys(JSON.parse(readFileSync(`${root}/runs/latest/results.json`, "utf8")).workingFolder, ["digest"])
      save(`b/${bin}`, right)
      yield* exitsWith(2, "b", "replay ../runs/latest")
      save("a/node.mjs", right)
      yield* exitsWith(0, top, `replay ${root}/runs/latest --out ${root}/runs`)
    })
  )
})
