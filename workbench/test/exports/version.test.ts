import { assert, describe, it, onTestFinished } from "@effect/vitest"
import { execFileSync } from "node:child_process"
import { hash } from "node:crypto"
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const template = "workbench/cli/commands/init/templates/ts/package.json"
const hashes = "nix/node-modules-hashes.json"
const nodeModules = { "x86_64-linux": "a hash" }

/** Runs `npm version` in a new repository, whose hashes were taken from a lock file with this text. */
const afterVersion = (hashedLock: string) => {
  const cwd = mkdtempSync(join(tmpdir(), "glomers-version-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const file of ["package.json", "package-lock.json", "tools/version.mjs", template, hashes]) {
    cpSync(file, join(cwd, file))
  }
  writeFileSync(join(cwd, hashes), JSON.stringify({ lock: hash("sha256", hashedLock), nodeModules }))
  execFileSync("git", ["init", "--quiet"], { cwd })
  execFileSync("npm", ["version", "99.0.0", "--no-git-tag-version", "--no-update-notifier"], { cwd })
  return { staged: (file: string) => execFileSync("git", ["show", `:${file}`], { cwd, encoding: "utf8" }) }
}

describe("npm version", () => {
  it("renews and stages the template and the checksum of the lock file", () => {
    const { staged } = afterVersion(readFileSync("package-lock.json", "utf8"))
    assert.include(staged(template), '"glomers": "^99.0.0"')
    const lock = hash("sha256", staged("package-lock.json"))
    assert.deepStrictEqual(JSON.parse(staged(hashes)), { lock, nodeModules })
  })

  it("keeps a checksum that was out of date, so that Nix still demands new hashes", () => {
    const { staged } = afterVersion("other dependencies")
    assert.deepStrictEqual(JSON.parse(staged(hashes)), { lock: hash("sha256", "other dependencies"), nodeModules })
  })
})
