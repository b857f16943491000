/**
 * `npm start`: builds the program unless it is up to date, runs `glomers test all`, and then deletes the runs of the
 * previous `npm start`. A file lists those runs, so no other run is ever deleted. They have a folder of their own, so
 * that a test which the user starts meanwhile does not get on that list.
 */
import "../workbench/cli/process/requireNode.mjs"
import { spawnSync } from "node:child_process"
import { existsSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs"
import { resolve } from "node:path"
import { pathToFileURL } from "node:url"

const program = resolve("dist/glomers.mjs")

/** The files and folders from which the program is built. A folder changes when a file in it is deleted. */
const sources = ["package.json", "package-lock.json", "rolldown.config.ts"].concat(
  ["src", "tools/build", "workbench"].flatMap((folder) =>
    ["", ...readdirSync(folder, { recursive: true })].map((name) => `${folder}/${name}`)
  )
)

const changedAt = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0

if (sources.some((file) => changedAt(file) >= changedAt(program))) {
  const { status } = spawnSync("npm", ["run", "--silent", "build"], { stdio: "inherit" })
  if (status !== 0) {
    process.exit(status ?? 1)
  }
}

const store = "store/npm-start"
const list = `${store}/runs.txt`

const foldersIn = (folder) =>
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => `${folder}/${name}`)

/** The store has a folder for each workload, and that has a folder for each run. */
const storedRuns = () => (existsSync(store) ? foldersIn(store).flatMap(foldersIn) : [])

const before = storedRuns()
const listed = existsSync(list) ? readFileSync(list, "utf8").split("\n") : []

process.on("exit", () => {
  const made = storedRuns().filter((run) => !before.includes(run))
  if (made.length > 0) {
    before.filter((run) => listed.includes(run)).forEach((run) => rmSync(run, { recursive: true, force: true }))
    writeFileSync(list, `${made.join("\n")}\n`)
    // `glomers open` shows this run by default.
    rmSync("store/latest", { force: true })
    symlinkSync("npm-start/latest", "store/latest")
  }
})

process.argv.splice(1, 1, program, "test", "all", "--out", store)
await import(pathToFileURL(program))
