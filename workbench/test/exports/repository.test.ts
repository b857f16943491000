import { assert, describe, it, onTestFinished } from "@effect/vitest"
import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import manifest from "../../../package.json" with { type: "json" }

/** A clone with this remote, and a manifest without a repository. Nothing connects to the remote. */
const cloneOf = (remote: string | undefined) => {
  const cwd = mkdtempSync(join(tmpdir(), "glomers-repository-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, "package.json"), "{}")
  execFileSync("git", ["init", "--quiet"], { cwd })
  if (remote !== undefined) {
    execFileSync("git", ["remote", "add", "origin", remote], { cwd })
  }
  return {
    run: (...args: ReadonlyArray<string>) =>
      spawnSync(process.execPath, [resolve("tools/repository.mjs"), ...args], { cwd, encoding: "utf8" }),
    repository: () => JSON.parse(readFileSync(join(cwd, "package.json"), "utf8")).repository
  }
}

describe("the repository of the package", () => {
  it.each([
    "https://example.invalid/owner/name",
    "https://example.invalid/owner/name.git/",
    "https://user:secret@example.invalid/owner/name.git",
    "git@example.invalid:owner/name.git",
    "ssh://git@example.invalid:2222/owner/name"
  ])("is the public address of the remote %s", (remote) => {
    const { repository, run } = cloneOf(remote)
    assert.strictEqual(run().status, 0)
    assert.deepStrictEqual(repository(), { type: "git", url: "git+https://example.invalid/owner/name.git" })
    assert.strictEqual(run("--check").status, 0)
  })

  it.each([undefined, "/srv/name", "../name", "file:///srv/name"])("is not taken from the remote %s", (remote) => {
    const { repository, run } = cloneOf(remote)
    const { status, stderr } = run()
    assert.deepStrictEqual([status, repository()], [1, undefined])
    assert.include(stderr, "`origin` must be the public repository")
  })

  it("is demanded before a publication", () => {
    assert.strictEqual(manifest.scripts.prepublishOnly, "node tools/repository.mjs --check")
    const { status, stderr } = cloneOf("https://example.invalid/owner/name").run("--check")
    assert.strictEqual(status, 1)
    assert.include(stderr, "names no repository")
  })
})
