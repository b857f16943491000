/** `npm start`, in a small clone whose build writes a stand-in for the program. */
import { execFileSync } from "node:child_process"
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { temporaryDirectory } from "../support/cli/Printed.ts"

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
  const start = (...args: ReadonlyArray<string>) => node(`${import.meta.dirname}/../../../tools/start.mjs`, ...args)
  return { cwd, node, start }
})

layer(NodeServices.layer, { excludeTestServices: true })("npm start", (it) => {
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
