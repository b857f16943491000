import { spawnSync } from "node:child_process"
import { cpSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll, assert, describe, inject, it } from "@effect/vitest"

const root = mkdtempSync(join(tmpdir(), "glomers-clone-"))
afterAll(() => rmSync(root, { recursive: true }))

const write = (file: string, secondsFromNow: number): void => {
  mkdirSync(dirname(join(root, file)), { recursive: true })
  writeFileSync(join(root, file), "")
  const time = Date.now() / 1000 + secondsFromNow
  utimesSync(join(root, file), time, time)
}

const stderrOf = (...args: ReadonlyArray<string>): string =>
  spawnSync(process.execPath, [join(root, "dist/glomers.mjs"), ...args], { input: "", encoding: "utf8" }).stderr

describe("the program in a clone", () => {
  it("warns once a source file is newer than the build, except when it runs a node", () => {
    cpSync(dirname(inject("executable")), join(root, "dist"), { recursive: true })
    write("src/a.ts", -3600)
    write("workbench/test/a.test.ts", 60)
    write("workbench/docs/a.md", 60)
    assert.strictEqual(stderrOf("list"), "")

    write("workbench/world/b.ts", 60)
    const warning =
      "glomers: workbench/world/b.ts is newer than this build; run npm run build to include your changes\n"
    assert.strictEqual(stderrOf("list"), warning)
    assert.strictEqual(stderrOf("test", "1", "--time-limit", "1", "--out", join(root, "store")), warning)
    assert.strictEqual(stderrOf("node", "1"), "")
  })
})
