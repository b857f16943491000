/**
 * Compiles the library and the launcher from the sources in `native`, once for each version of those sources.
 *
 * Nodes load whatever the cache holds, so no other user may be able to write to it.
 */
import { Result } from "effect"
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs"
import { homedir, tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { fileURLToPath } from "node:url"

export interface Library {
  readonly preload: string
  readonly launcher: string
}

/** The folder of the sources. A bundle has its own copy, and the package's `lib` uses that in `workbench`. */
export const sources: string = fileURLToPath(new URL("native", import.meta.url)).replace(
  /\/lib(\/workbench\/world\/guests\/lockstep\/native)$/,
  "$1"
)

/** The compiled library. Fails with the reason and the remedy, as the end of a sentence about a program. */
export const load = (from: string = sources): Result.Result<Library, string> =>
  Result.flatMap(cacheFolder(), (cache) => {
    const folder = join(cache, digestOf(from))
    return existsSync(folder) ? Result.succeed(libraryIn(folder)) : compileOnce(from, folder)
  })

/** Whether processes may turn off address randomisation, which the default profile of Docker forbids. */
export const fixesAddresses = ({ launcher }: Library): boolean => spawnSync(launcher).status === 0

const libraryIn = (folder: string): Library => ({
  preload: join(folder, "lockstep.so"),
  launcher: join(folder, "launcher")
})

/** The user's cache, or a folder in `/tmp` if there is no usable cache, as in many containers. */
const cacheFolder = (): Result.Result<string, string> => {
  const candidates = [
    resolve(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "glomers-lockstep"),
    resolve(tmpdir(), `glomers-lockstep-${process.geteuid!()}`)
  ]
  // `LD_PRELOAD` separates paths by spaces and colons.
  const found = candidates.find((folder) => !/[\s:]/.test(folder) && makePrivate(folder))
  return found === undefined
    ? Result.fail(
        `needs a folder for a library that only you can write to, with no space or colon in its path; ` +
          `neither ${candidates.join(" nor ")} is one: set XDG_CACHE_HOME`
      )
    : Result.succeed(found)
}

/** Creates a folder if it is missing. Returns whether only this user can write to it. */
const makePrivate = (folder: string): boolean => {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const info = lstatSync(folder)
    return info.isDirectory() && info.uid === process.geteuid!() && (info.mode & 0o222) === 0o200
  } catch {
    return false
  }
}

/** Machines of several kinds may share a home folder, so the digest covers the processor too. */
const digestOf = (from: string): string =>
  readdirSync(from)
    .toSorted()
    .reduce((hash, name) => hash.update(readFileSync(join(from, name))), createHash("sha256").update(process.arch))
    .digest("hex")
    .slice(0, 16)

/** Compiles into a draft and renames it, so a test that starts meanwhile never sees half a library. */
const compileOnce = (from: string, folder: string): Result.Result<Library, string> => {
  const draft = mkdtempSync(`${folder}-`)
  const problem = compile(from, draft)
  // This fails if another test was quicker, whose library is as good.
  const moved = Result.try(() => problem ?? renameSync(draft, folder))
  rmSync(draft, { recursive: true, force: true })
  return existsSync(folder)
    ? Result.succeed(libraryIn(folder))
    : Result.fail(problem ?? `needs a library, which could not be stored: ${String(Result.merge(moved))}`)
}

/** Compiles the sources into a folder. Returns the problem if that fails. */
export const compile = (from: string, folder: string, flags: ReadonlyArray<string> = []): string | undefined => {
  const { launcher, preload } = libraryIn(folder)
  const parts = readdirSync(from).filter((name) => name.endsWith(".c") && name !== "launcher.c")
  const compiler = ["cc", "gcc", "clang"].find((name) => spawnSync(name, ["--version"]).status === 0)
  if (compiler === undefined) {
    return "needs a C compiler, to build a small library once: install gcc or clang"
  }
  const commands = [
    // `initfirst` runs the library's constructor before that of C++'s library, which keeps a pointer to `stdin`.
    ["-shared", "-fPIC", "-Wl,-z,initfirst", "-o", preload, ...parts.toSorted(), "-ldl", "-lpthread"],
    ["-o", launcher, "launcher.c"]
  ]
  for (const command of commands) {
    const { status, stderr } = spawnSync(compiler, ["-O1", ...flags, ...command], { cwd: from, encoding: "utf8" })
    if (status !== 0) {
      const error = /^.*error.*/m.exec(stderr)?.[0] ?? stderr.trim()
      return `needs a library that ${compiler} could not build (${error}): install glibc's headers, on Debian libc6-dev`
    }
  }
  return undefined
}
