import { spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "@effect/vitest"

/** Runs a file with these tests under the gate's reporter. */
const gate = (tests: string, variables: NodeJS.ProcessEnv) => {
  const cwd = mkdtempSync(join(tmpdir(), "glomers-gate-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  symlinkSync(join(import.meta.dirname, "../../../node_modules"), join(cwd, "node_modules"))
  writeFileSync(
    join(cwd, "vitest.config.mjs"),
    `export default { cacheDir: ".", test: { name: "some", globals: true } }`
  )
  writeFileSync(join(cwd, "some.test.mjs"), tests)
  const [times, failures] = [join(cwd, "times"), join(cwd, "failures")]
  const sh = (line: string, env?: NodeJS.ProcessEnv) =>
    spawnSync("sh", ["-c", line], { cwd, encoding: "utf8", env: { PATH: process.env["PATH"], NO_COLOR: "1", ...env } })
  const reporter = join(import.meta.dirname, "reporter.ts")
  const { status, stdout } = sh(`npx vitest run --reporter ${reporter}`, {
    GATE_FILE_TIMES: times,
    GATE_FAILURES: failures,
    ...variables
  })
  return { sh, status, stdout, times: readFileSync(times, "utf8"), failures: readFileSync(failures, "utf8") }
}

describe("the gate's reporter", () => {
  const skipping = `it("runs", () => {}); it.skip("needs a tool", () => {})`

  it("names a skipped test, and records the time of each file", () => {
    const { failures, status, stdout, times } = gate(skipping, {})
    assert.include(stdout, "Skipped, unexpectedly: some.test.mjs > needs a tool")
    assert.strictEqual(status, 0)
    assert.isEmpty(failures)
    assert.match(times, /^\d+\.\d some.test.mjs\n$/)
  })

  it("fails on a skipped test with CI=true", () => {
    const { failures, status } = gate(skipping, { CI: "true" })
    assert.strictEqual(status, 1)
    assert.match(failures, /must not be skipped.* some.test.mjs > needs a tool$/m)
  })

  it.each([
    ["a test", `it("fails", () => { throw new Error("the\\ncause") })`],
    [
      "the setup of a suite",
      `describe("all", () => { beforeAll(() => { throw new Error("the cause") }); it("runs", () => {}) })`
    ],
    ["a promise that no test awaits", `it("passes", () => void Promise.reject(new Error("the cause")))`]
  ])("records the error of %s for the end of the gate", (_, tests) => {
    assert.include(gate(tests, {}).failures, "the cause")
  })

  it("prints a command that repeats only the failed test, with the same seeds", () => {
    const tests = `
      it("a node's (first) seed 1", () => expect(process.env.PROPERTY_SEED).not.toBe("7"))
      it("a node's (first) seed 10", () => {})`
    const { sh, stdout } = gate(tests, { PROPERTY_SEED: "7" })
    const [, command] = /^To repeat a failure: (.*)$/m.exec(stdout)!
    assert.match(sh(command!).stdout, /Tests +1 failed \| 1 skipped/)
  })
})
