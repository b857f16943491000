import { appendFileSync, chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Result } from "effect"
import * as Library from "../../../../world/guests/lockstep/Library.ts"
import { hasLockStep, makeFolder } from "./probes.ts"

const { folder } = makeFolder()

/** Tiny sources, and an empty cache and temporary folder for them. */
const prepare = (name: string) => {
  const [sources, cache, temporary] = ["sources", "cache", "tmp"].map((part) => join(folder, name, part))
  mkdirSync(sources!, { recursive: true })
  writeFileSync(join(sources!, "launcher.c"), "int main(void) { return 0; }\n")
  writeFileSync(join(sources!, "part.c"), "int part;\n")
  vi.stubEnv("XDG_CACHE_HOME", cache)
  mkdirSync(temporary!)
  vi.stubEnv("TMPDIR", temporary)
  return { sources: sources!, cache: join(cache!, "glomers-lockstep"), temporary: temporary! }
}

afterEach(() => void vi.unstubAllEnvs())

describe.skipIf(!hasLockStep)("the library for lock step", () => {
  it("compiles without a warning", () => {
    assert.isUndefined(Library.compile(Library.sources, folder, ["-Wall", "-Wextra", "-Werror"]))
  })

  it("is compiled once into a private folder, and again when a source changes", () => {
    const { cache, sources } = prepare("once")
    const first = Result.getOrThrow(Library.load(sources))
    assert.strictEqual(dirname(dirname(first.preload)), cache)
    assert.strictEqual(statSync(cache).mode & 0o777, 0o700)

    const path = process.env["PATH"]
    vi.stubEnv("PATH", folder)
    assert.deepStrictEqual(Library.load(sources), Result.succeed(first))
    appendFileSync(join(sources, "part.c"), "int more;\n")
    assert.match(String(Result.merge(Library.load(sources))), /^needs a C compiler, .*: install gcc or clang/)

    vi.stubEnv("PATH", path)
    assert.notStrictEqual(Result.getOrThrow(Library.load(sources)).preload, first.preload)
    assert.lengthOf(readdirSync(cache), 2)
  })

  it("is not kept in a cache that other users can write to", () => {
    const { cache, sources, temporary } = prepare("shared")
    mkdirSync(cache, { recursive: true })
    chmodSync(cache, 0o777)
    const { preload } = Result.getOrThrow(Library.load(sources))
    assert.isTrue(preload.startsWith(temporary))

    chmodSync(dirname(dirname(preload)), 0o777)
    assert.match(String(Result.merge(Library.load(sources))), /only you can write to, .*: set XDG_CACHE_HOME$/)
  })
})
