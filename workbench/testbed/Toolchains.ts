/**
 * Finds the compilers that build nodes for WebAssembly, by trying them: `PATH` may name an older compiler, or a
 * compiler without the target.
 */
import { execFileSync, spawnSync } from "node:child_process"
import { existsSync, globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, dirname, join } from "node:path"

const folders = (process.env["PATH"] ?? "").split(delimiter)

/** The paths of a program, in the order of `PATH`, and then of those folders that are not on it. */
const programs = (name: string, elsewhere: ReadonlyArray<string> = []): ReadonlyArray<string> =>
  [...folders, ...elsewhere].map((folder) => join(folder, name)).filter((path) => existsSync(path))

const printed = (program: string, ...args: ReadonlyArray<string>): string => {
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8" })
  return status === 0 ? stdout.trim() : ""
}

/** Go 1.21 or later, which has the target `wasip1`. Debian installs its backports beside the `PATH`. */
export const go: string | undefined = programs("go", globSync("/usr/lib/go-1.*/bin")).find(
  (path) => Number(/go1\.(\d+)/.exec(printed(path, "version"))?.[1]) >= 21
)

/** The environment in which `go` is that version. */
export const goEnvironment: NodeJS.ProcessEnv = {
  ...process.env,
  ...(go !== undefined && { PATH: [dirname(go), ...folders].join(delimiter) })
}

/** Whether a compiler builds a program for a target, for which it also needs the target's library and a linker. */
const compiles = (compiler: string, target: string, name: string, source: string): boolean => {
  const folder = mkdtempSync(join(tmpdir(), "glomers-compiler-"))
  try {
    writeFileSync(join(folder, name), source)
    return spawnSync(compiler, [`--target=${target}`, name], { cwd: folder }).status === 0
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Rust for WASI, with the name of its target, which changed with Rust 1.78. */
export const rust: { readonly rustc: string; readonly target: string } | undefined = programs("rustc")
  .flatMap((rustc) => ["wasm32-wasip1", "wasm32-wasi"].map((target) => ({ rustc, target })))
  .find(
    ({ rustc, target }) =>
      existsSync(printed(rustc, "--print", "target-libdir", "--target", target)) &&
      compiles(rustc, target, "main.rs", "fn main() {}")
  )

/** Clang with a C library for WASI. */
export const clang: string | undefined = programs("clang").find((path) =>
  compiles(path, "wasm32-wasi", "main.c", '#include <stdio.h>\nint main(void) { return puts(""); }')
)

/** Zig 0.15. Each minor version has another interface for files. */
export const zig: string | undefined = programs("zig").find((path) => printed(path, "version").startsWith("0.15."))

/** Builds the Go program in a folder as `node.wasm`, and as the executable `node`. */
export const buildGo = (folder: string): void => {
  const build = (output: string, env: NodeJS.ProcessEnv) =>
    execFileSync(go!, ["build", "-o", output, "."], { cwd: folder, env: { ...goEnvironment, ...env }, stdio: "pipe" })
  build("node.wasm", { GOOS: "wasip1", GOARCH: "wasm" })
  build("node", {})
}

/** Builds the Rust program in a folder in the same two forms. */
export const buildRust = (folder: string): void => {
  const build = (output: string, ...args: ReadonlyArray<string>) =>
    execFileSync(rust!.rustc, ["--edition", "2021", "-O", ...args, "-o", output, "src/main.rs"], {
      cwd: folder,
      stdio: "pipe"
    })
  build("node.wasm", "--target", rust!.target)
  build("node")
}
