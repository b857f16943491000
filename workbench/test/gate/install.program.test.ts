import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, describe, it, onTestFinished } from "@effect/vitest"
import { root } from "../support/sourceFiles.ts"

/** Starts the gate on a machine without its tools, on which every installer records its call and fails. */
const gate = (CI: string, args = ["--all"]) => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-gate-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const name of "awk bash cut dirname env id mktemp rm sed sh sort timeout touch xargs echo".split(" ")) {
    symlinkSync(execFileSync("bash", ["-c", `type -P ${name}`], { encoding: "utf8" }).trim(), join(folder, name))
  }
  for (const name of ["apt-get", "npm", "rustup", "sudo"]) {
    writeFileSync(join(folder, name), `#!/bin/sh\necho "${name} $*" >>'${folder}/calls'\nexit 1\n`, { mode: 0o755 })
  }
  const env = { CI, HOME: folder, PATH: folder }
  const { stderr, stdout } = spawnSync(join(root, ".ci/run"), args, { env, encoding: "utf8" })
  return { stderr, stdout, calls: readFileSync(join(folder, "calls"), "utf8") }
}

describe("the gate", () => {
  it("lists the missing system packages outside CI, installs none, and goes on", () => {
    const { calls, stderr } = gate("")
    assert.include(stderr, "The gate needs Ruby. To install it: sudo apt-get install ruby\n")
    assert.notMatch(calls, /^(apt-get|rustup|sudo) /m)
    assert.match(calls, /^npm ci /m)
  })

  it("needs Firefox and WebKitGTK only in its long form", () => {
    const { stderr } = gate("")
    assert.include(stderr, "sudo apt-get install firefox-esr\n")
    assert.include(stderr, "sudo apt-get install webkit2gtk-driver xvfb\n")
    const short = gate("", []).stderr
    assert.include(short, "sudo apt-get install chromium\n")
    assert.notMatch(short, /firefox|webkit|xvfb/)
  })

  it("ends its output with its failures", () => {
    assert.match(gate("").stdout, /the whole gate\nFailed\. To repeat it: npm ci\n$/)
  })

  it("leaves the times of its last run alone if it runs no tests", () => {
    const times = join(root, ".ci/times")
    const before = statSync(times, { throwIfNoEntry: false })?.mtimeMs
    gate("")
    assert.strictEqual(statSync(times, { throwIfNoEntry: false })?.mtimeMs, before)
  })

  it("installs the missing system packages in CI, and ends if they are still missing", () => {
    const { calls } = gate("true")
    assert.match(calls, /apt-get update/)
    assert.notMatch(calls, /^npm ci /m)
  })
})
