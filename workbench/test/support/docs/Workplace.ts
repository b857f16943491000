/**
 * Folders that look like a fresh clone after `npm ci` and `npm run build`, in which command lines are run as they
 * stand.
 */
import { execFile } from "node:child_process"
import { delimiter, dirname, join } from "node:path"
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { Context, Effect, FileSystem, Layer, type Scope } from "effect"
import { Bundle } from "../cli/Bundle.ts"
import { go } from "../../../testbed/Toolchains.ts"

/** The root of the repository. */
export const root = join(import.meta.dirname, "../../../..")

/** How a command line ended: its exit code, and its whole output. */
export interface Ending {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export class Workplace extends Context.Service<
  Workplace,
  {
    /** Makes a folder with these programs in it, except for those in a folder that a command has yet to make. */
    folder(programs: ReadonlyMap<string, string>): Effect.Effect<string, unknown, Scope.Scope>

    /** Writes the programs of a page again, including those whose folder has been made since. */
    replace(folder: string, programs: ReadonlyMap<string, string>): Effect.Effect<void, unknown>

    /** Runs a command line in a folder. */
    run(folder: string, line: string): Effect.Effect<Ending>
  }
>()("workbench/test/docs/Workplace") {
  static readonly layer = Layer.effect(
    Workplace,
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { executable } = yield* Bundle
      const bin = yield* fs.makeTempDirectoryScoped({ prefix: "glomers-bin-" })
      const writeProgram = (file: string, code: string) => fs.writeFileString(file, code, { mode: 0o755 })

      // `npx` would look for the build of the working copy, which may be an old one or none.
      yield* writeProgram(join(bin, "npx"), `#!/bin/sh\n[ "$1" = glomers ] && shift && exec node ${executable} "$@"\n`)
      // If Maelstrom is not installed, its stand-in is used.
      const path = [
        bin,
        join(root, "node_modules", ".bin"),
        ...(go === undefined ? [] : [dirname(go)]),
        process.env["PATH"],
        join(root, "workbench/test/maelstrom")
      ]
      const env = { ...process.env, PATH: path.join(delimiter) }

      return Workplace.of({
        folder: Effect.fnUntraced(function* (programs) {
          const folder = yield* fs.makeTempDirectoryScoped({ prefix: "glomers-docs-" })
          for (const name of ["node_modules", "package.json", "src", "workbench"]) {
            yield* fs.symlink(join(root, name), join(folder, name))
          }
          yield* fs.symlink(dirname(executable), join(folder, "dist"))
          yield* fs.makeDirectory(join(folder, "docs"))
          // The node in Go that a reader already has.
          yield* fs.copy(join(root, "workbench/test/fixtures/docs/my-go"), join(folder, "my-go"))
          for (const [name, code] of programs) {
            if (!name.includes("/")) {
              yield* writeProgram(join(folder, name), code)
            }
          }
          return folder
        }),

        replace: Effect.fnUntraced(function* (folder, programs) {
          for (const [name, code] of programs) {
            if (yield* fs.exists(dirname(join(folder, name)))) {
              yield* writeProgram(join(folder, name), code)
            }
          }
        }),

        run: (cwd, line) =>
          Effect.callback<Ending>((resume) => {
            const child = execFile("sh", ["-c", line], { cwd, env, maxBuffer: 2 ** 28 }, (error, stdout, stderr) => {
              const code = error === null ? 0 : typeof error.code === "number" ? error.code : Number.NaN
              resume(Effect.succeed({ code, stdout, stderr }))
            })
            child.stdin?.end()
            return Effect.sync(() => child.kill())
          })
      })
    })
  ).pipe(Layer.provide([Bundle.layer, NodeFileSystem.layer]))
}
