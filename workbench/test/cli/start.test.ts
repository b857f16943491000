/** `npm start`, in small clones that have the built program or a stand-in for it. */
import { execFileSync } from "node:child_process"
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync
} from "node:fs"
import { delimiter, dirname } from "node:path"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle, describeProgram } from "../support/cli/Bundle.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"

const root = `${import.meta.dirname}/../../..`

/** Stores an empty run in the last folder that `--out` names, and prints the run's path. */
const program = `
import fs from "node:fs"
const out = process.argv[process.argv.lastIndexOf("--out") + 1]
fs.mkdirSync(out + "/echo", { recursive: true })
const run = fs.mkdtempSync(out + "/echo/run-")
fs.rmSync(out + "/latest", { force: true })
fs.symlinkSync(run.slice(out.length + 1), out + "/latest")
process.stdout.write(run)`

const makeClone = Effect.map(temporaryDirectory, (cwd) => {
  for (const folder of ["src", "tools/build", "workbench", "dist"]) {
    mkdirSync(`${cwd}/${folder}`, { recursive: true })
  }
  const build = "cp src/program.mjs dist/glomers.mjs && printf . >> builds"
  writeFileSync(`${cwd}/package.json`, JSON.stringify({ scripts: { build } }))
  writeFileSync(`${cwd}/src/program.mjs`, program)
  writeFileSync(`${cwd}/src/other.ts`, "")
  const node = (...args: ReadonlyArray<string>) =>
    `${cwd}/${execFileSync(process.execPath, args, { cwd, encoding: "utf8" })}`
  const start = (...args: ReadonlyArray<string>) => node(`${root}/tools/start.mjs`, ...args)
  return { cwd, node, start }
})

describeProgram("npm start", (it) => {
  it.effect("with the real program leaves only its last runs, and glomers open finds the last of them", () =>
    Effect.gen(function* () {
      const { cwd } = yield* makeClone
      for (const file of ["package.json", "tools/start.mjs", "workbench/cli/process/requireNode.mjs"]) {
        cpSync(`${root}/${file}`, `${cwd}/${file}`)
      }
      cpSync(dirname((yield* Bundle).executable), `${cwd}/dist`, { recursive: true })
      // The program has to be newer than its sources, or it would be built again.
      const later = statSync(`${cwd}/dist/glomers.mjs`).mtimeMs / 1000 + 60
      utimesSync(`${cwd}/dist/glomers.mjs`, later, later)
      const env = { ...process.env, PATH: `${dirname(process.execPath)}${delimiter}${process.env["PATH"]}` }
      const start = (): ReadonlyArray<string> => {
        execFileSync("npm", ["start", "--", "--time-limit", "1", "--rate", "20"], { cwd, env, stdio: "pipe" })
        return globSync(`${cwd}/store/npm-start/*/*-seed-*`).map((run) => realpathSync(run))
      }
      const [first, second] = [start(), start()]
      assert.deepStrictEqual([first.length, second.length], [14, 14])
      assert.isEmpty(first.filter(existsSync))

      // With this PATH, the command finds no browser to start.
      const options = { cwd, env: { PATH: cwd }, encoding: "utf8", stdio: "pipe" } as const
      const page = execFileSync(process.execPath, ["dist/glomers.mjs", "open"], options).trim()
      assert.include(second, dirname(page))
      assert.isTrue(existsSync(page))
    })
  )

  it.effect("deletes the runs of the previous npm start, and no other run, not even in its own folder", () =>
    Effect.map(makeClone, ({ cwd, node, start }) => {
      const first = start()
      const others = ["store", "store/npm-start"].map((out) => node("dist/glomers.mjs", "--out", out))
      others.push(start("--out", "elsewhere"))
      assert.isTrue(existsSync(first))
      const [second, third] = [start(), start()]
      assert.deepStrictEqual([first, second, third, ...others].filter(existsSync), [third, ...others])
      assert.strictEqual(realpathSync(`${cwd}/store/latest`), realpathSync(third))
    })
  )

  it.effect("builds the program only if it is missing, or if a source has changed or is gone", () =>
    Effect.map(makeClone, ({ cwd, start }) => {
      const buildsAfter = (change: () => void) => {
        change()
        start()
        return readFileSync(`${cwd}/builds`).length
      }
      const changes = [
        () => {},
        () => {},
        () => writeFileSync(`${cwd}/src/other.ts`, "changed"),
        () => rmSync(`${cwd}/src/other.ts`)
      ]
      assert.deepStrictEqual(changes.map(buildsAfter), [1, 1, 2, 3])
    })
  )
})
