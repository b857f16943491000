/** Small programs that run in lock step, and the checks that their tests share. */
import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout } from "node:timers/promises"
import { afterAll, assert } from "@effect/vitest"
import { Effect, Result } from "effect"
import * as JudgedTest from "../../../../../run/JudgedTest.ts"
import type { ProgramFile } from "../../../../../world/guests/ProgramFile.ts"

export const has = (command: string): boolean => spawnSync("sh", ["-c", `command -v ${command}`]).status === 0

export const hasLockStep = process.platform === "linux" && has("cc") && has("python3")

export const fixture = (name: string): string => join(import.meta.dirname, "../../../../fixtures/lockstep", name)

/** Python itself. The `python3` on the `PATH` may be a script that takes longer to start than a whole test. */
export const interpreter: string = hasLockStep
  ? execFileSync("python3", ["-c", "import sys; print(sys.executable, end='')"], { encoding: "utf8" })
  : "python3"

/** The probe in Python, with the feature that it exercises. */
export const python = (...args: ReadonlyArray<string>): ProgramFile => ({
  program: interpreter,
  args: [fixture("probe.py"), ...args]
})

/** A folder that is removed after the tests of the calling file. */
export const makeFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-"))
  afterAll(() => rmSync(folder, { recursive: true }))
  const write = (name: string, content: string, mode = 0o755) => {
    writeFileSync(join(folder, name), content, { mode })
    return join(folder, name)
  }
  return { folder, write }
}

/** Runs a short test of unique ids. */
export const test = (nodes: ProgramFile, settings: Partial<JudgedTest.Settings> = {}) =>
  JudgedTest.run(nodes, { workload: "unique-ids", nodeCount: 2, rate: 10, timeLimit: "3 seconds", ...settings })

/** Asserts that a test is valid, and has the same record in a second run. Returns the ids that the nodes generated. */
export const repeats = Effect.fnUntraced(function* (nodes: ProgramFile, settings: Partial<JudgedTest.Settings> = {}) {
  const [first, second] = yield* Effect.all([test(nodes, settings), test(nodes, settings)])
  assert.isTrue(first.result.valid)
  assert.strictEqual(JSON.stringify(first.record), JSON.stringify(second.record))
  const ids = first.record.history.filter(({ f, type }) => f === "generate" && type === "ok").map(({ value }) => value)
  assert.isAbove(ids.length, 10)
  return ids as ReadonlyArray<string>
})

/** The ids of the running processes whose command line contains a text. */
export const processesWith = (text: string): ReadonlyArray<string> =>
  readdirSync("/proc").filter((pid) =>
    Result.getOrElse(
      Result.try(() => /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(text)),
      () => false
    )
  )

/** Waits until a condition holds. The timeout of the test ends the wait if it never does. */
export const until = (condition: () => boolean): Effect.Effect<void> =>
  // Not `Effect.sleep`, which a test clock would stop.
  Effect.promise(() => setTimeout(20)).pipe(Effect.repeat({ until: condition }))
