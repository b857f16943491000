import { execFileSync } from "node:child_process"
import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync
} from "node:fs"
import { dirname, join } from "node:path"
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import { Result } from "effect"
import * as Library from "../../../../world/guests/lockstep/Library.ts"
import { hasLockStep, makeFolder } from "../../../support/world/guests/lockstep/probes.ts"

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

const run = (command: string, args: ReadonlyArray<string>, input = "") =>
  execFileSync(command, args, { cwd: folder, encoding: "utf8", input })

const symbols = (...args: ReadonlyArray<string>): ReadonlyArray<string> =>
  run("nm", args).match(/(?<= [A-U] )\w+$/gm) ?? []

afterEach(() => void vi.unstubAllEnvs())

describe.skipIf(!hasLockStep)("the library for lock step", () => {
  it("compiles without a warning, defines the calls of its list, and has no cycle between its files", () => {
    const files = readdirSync(Library.sources).filter((name) => name.endsWith(".c"))
    run("cc", [
      "-c",
      "-O1",
      "-fexceptions",
      "-Wall",
      "-Wextra",
      "-Werror",
      ...files.map((name) => join(Library.sources, name))
    ])

    const [defined] = readFileSync(join(Library.sources, "calls.h"), "utf8").split("#define MISSING")
    const { preload } = Result.getOrThrow(Library.load())
    assert.sameMembers([...symbols("-D", "--defined-only", preload)], [...defined!.match(/(?<= X\()\w+/g)!])

    const objects = files.map((name) => name.replace(/c$/, "o"))
    const owners = new Map(
      objects.flatMap((file) => symbols("--defined-only", file).map((name) => [name, file] as const))
    )
    const uses = objects.flatMap((file) => symbols("-u", file).map((name) => `${file} ${owners.get(name) ?? "libc"}`))
    // `tsort` fails on a cycle.
    assert.match(run("tsort", [], uses.join("\n")), /threads\.o.*scheduler\.o.*turns\.o/s)
  })

  it("compiles with the declaration of gettimeofday that glibc had until 2.30", () => {
    mkdirSync(join(folder, "old/sys"), { recursive: true })
    writeFileSync(
      join(folder, "old/sys/time.h"),
      "#include <bits/types/struct_timeval.h>\nstruct timezone;\nint gettimeofday(struct timeval *, struct timezone *);\n"
    )
    assert.strictEqual(run("cc", ["-fsyntax-only", "-Iold", join(Library.sources, "clocks.c")]), "")
  })

  it("is compiled again if one of its files is gone", () => {
    const { sources } = prepare("cleaned")
    rmSync(Result.getOrThrow(Library.load(sources)).preload)
    assert.isTrue(statSync(Result.getOrThrow(Library.load(sources)).preload).isFile())
  })

  it.each([
    { what: "whose programs cannot run", spoil: (launcher: string) => chmodSync(launcher, 0o600) },
    { what: "that other users can replace", spoil: (launcher: string) => chmodSync(join(launcher, "../../.."), 0o777) },
    {
      what: "that cannot store it",
      spoil: (launcher: string) => {
        rmSync(dirname(launcher), { recursive: true })
        writeFileSync(dirname(launcher), "")
      }
    }
  ])("is not taken from a cache $what", ({ spoil, what }) => {
    const { sources, temporary } = prepare(what.replaceAll(" ", "-"))
    spoil(Result.getOrThrow(Library.load(sources)).launcher)
    assert.include(Result.getOrThrow(Library.load(sources)).launcher, temporary)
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
