/**
 * Compiles the library and the launcher from the sources in `native`, once for each version of those sources.
 *
 * Nodes load whatever the cache holds, so no other user may be able to write to it.
 */
import { Result } from "effect"
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import {
  existsSync,
  realpathSync,
  statSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync
} from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"
import { fileURLToPath } from "node:url"
import { userFolder } from "../../hosts/process/userFolder.ts"
import { isExecutable } from "./Executable.ts"

export interface Library {
  readonly preload: string
  readonly launcher: string
  /** The macros of `sys/syscall.h`, which number the system calls of this processor. */
  readonly systemCalls: string
}

/** The folder of the sources. A bundle has its own copy, and the package's `lib` uses that in `workbench`. */
export const sources: string = fileURLToPath(new URL("native", import.meta.url)).replace(
  /\/lib(\/workbench\/world\/guests\/lockstep\/native)$/,
  "$1"
)

/** The compiled library. Fails with the reason and the remedy, as the end of a sentence about a program. */
export const load = (from: string = sources): Result.Result<Library, string> => {
  const caches = cacheFolders()
  for (const cache of caches) {
    const loaded = loadFrom(cache, from)
    if (loaded !== undefined) {
      return loaded
    }
  }
  return Result.fail(
    "needs a folder for a library that only you can write to, in which programs may run, with no space or colon in " +
      `its path; neither ${caches.join(" nor ")} is one: set XDG_CACHE_HOME`
  )
}

/** Whether processes may turn off address randomisation, which the default profile of Docker forbids. */
export const fixesAddresses = ({ launcher }: Library): boolean => spawnSync(launcher).status === 0

/** The name of the system call with this number. */
export const nameOfCall = ({ systemCalls }: Library, number: number): string => {
  const macros = existsSync(systemCalls) ? readFileSync(systemCalls, "latin1") : ""
  return new RegExp(`^#define __NR\\d*_(\\w+) ${number}$`, "m").exec(macros)?.[1] ?? `number ${number}`
}

const libraryIn = (folder: string): Library => ({
  preload: join(folder, "lockstep.so"),
  launcher: join(folder, "launcher"),
  systemCalls: join(folder, "system-calls.h")
})

/** The user's cache, and a folder in `/tmp` in case that cache is not usable, as in many containers. */
const cacheFolders = (): ReadonlyArray<string> => [
  join(userFolder("XDG_CACHE_HOME"), "glomers-lockstep"),
  resolve(tmpdir(), `glomers-lockstep-${process.geteuid!()}`)
]

/** The library in a cache, which is compiled if any file is missing. Undefined if the cache is not usable. */
const loadFrom = (cache: string, from: string): Result.Result<Library, string> | undefined => {
  const folder = join(cache, digestOf(from))
  const library = libraryIn(folder)
  try {
    // `LD_PRELOAD` separates paths by spaces and colons.
    if (/[\s:]/.test(cache) || !makePrivate(cache)) {
      return undefined
    }
    const problem = Object.values(library).every(existsSync) ? undefined : install(from, folder)
    if (problem !== undefined) {
      return Result.fail(problem)
    }
    return isExecutable(library.launcher) ? Result.succeed(library) : undefined
  } catch {
    // The cache cannot be written to.
    return undefined
  }
}

/** Creates a folder if it is missing. Returns whether only this user can write to it or replace it. */
const makePrivate = (folder: string): boolean => {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const info = lstatSync(folder)
  const isOwn = info.isDirectory() && info.uid === process.geteuid!() && (info.mode & 0o222) === 0o200
  return isOwn && !isReplaceable(realpathSync(folder))
}

/** Whether a folder above this path lets other users rename its entries. Many systems give each user an own group. */
const isReplaceable = (path: string): boolean => {
  const parent = dirname(path)
  const { gid, mode } = statSync(parent)
  const isShared = (mode & (gid === process.getegid!() ? 0o002 : 0o022)) !== 0 && (mode & stickyBit) === 0
  return parent !== path && (isShared || isReplaceable(parent))
}

const stickyBit = 0o1000

/** Machines and containers may share a home folder, so the digest covers the processor and the build of glibc too. */
const digestOf = (from: string): string => {
  const glibc = /\/\S*\/libc[.-][\d.so]+$/m.exec(readFileSync("/proc/self/maps", "latin1"))?.[0] ?? ""
  const build = statSync(glibc, { throwIfNoEntry: false })
  const system = [process.arch, glibc, build?.size, build?.mtimeMs].join()
  return readdirSync(from)
    .toSorted()
    .reduce((hash, name) => hash.update(readFileSync(join(from, name))), createHash("sha256").update(system))
    .digest("hex")
    .slice(0, 16)
}

/** Compiles into a draft and moves its files, so a test that starts meanwhile never sees half a file. */
const install = (from: string, folder: string): string | undefined => {
  const draft = mkdtempSync(`${folder}-`)
  try {
    const problem = compile(from, draft)
    if (problem === undefined) {
      mkdirSync(folder, { recursive: true, mode: 0o700 })
      for (const name of readdirSync(draft)) {
        renameSync(join(draft, name), join(folder, name))
      }
    }
    return problem
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
}

/** Compiles the sources into a folder. Returns the problem if that fails. */
const compile = (from: string, folder: string): string | undefined => {
  const { launcher, preload, systemCalls } = libraryIn(folder)
  const parts = readdirSync(from).filter((name) => name.endsWith(".c") && name !== "launcher.c")
  const compiler = ["cc", "gcc", "clang"].find((name) => spawnSync(name, ["--version"]).status === 0)
  if (compiler === undefined) {
    return "needs a C compiler, to build a small library once: install gcc or clang"
  }
  const commands = [
    // `initfirst` runs the library's constructor before that of C++'s library, which keeps a pointer to `stdin`.
    // With `-fexceptions`, the library cleans up when an exception of C++ passes through `pthread_once`.
    ["-shared", "-fPIC", "-fexceptions", "-Wl,-z,initfirst", "-o", preload, ...parts.toSorted(), "-ldl", "-lpthread"],
    ["-o", launcher, "launcher.c"],
    ["-E", "-dM", "-include", "sys/syscall.h", "-o", systemCalls, "-x", "c", "/dev/null"]
  ]
  for (const command of commands) {
    const { status, stderr } = spawnSync(compiler, ["-O1", ...command], { cwd: from, encoding: "utf8" })
    if (status !== 0) {
      const error = /^.*error.*/m.exec(stderr)?.[0] ?? stderr.trim()
      return `needs a library that ${compiler} could not build (${error}): install glibc's headers, on Debian libc6-dev`
    }
  }
  return undefined
}
