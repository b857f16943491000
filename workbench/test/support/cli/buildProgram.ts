/** Builds the program as it is shipped, once for a run of tests, in a folder that has no `node_modules` above it. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, FileSystem, Path } from "effect"
import { build } from "rolldown"
import type { TestProject } from "vitest/node"
import config from "../../../../rolldown.config.ts"

declare module "vitest" {
  interface ProvidedContext {
    /** The path of the built program. */
    readonly executable: string
  }
}

/**
 * Vitest calls this for one project after the other before the first test, and calls the returned function after the
 * last. All projects inherit what the root project provides, so only the first call builds.
 */
export const setup = ({ vitest }: TestProject) =>
  Effect.gen(function* () {
    if ("executable" in vitest.getProvidedContext()) {
      return undefined
    }
    const fileSystem = yield* FileSystem.FileSystem
    const path = yield* Path.Path
    const folder = yield* fileSystem.makeTempDirectory({ prefix: "glomers-" })
    // Some tests copy the program's folder, so whatever else the tests share goes beside it.
    const dir = path.join(folder, "program")
    yield* Effect.promise(() => build({ ...config, output: { ...config.output, dir } }))
    const executable = path.join(dir, "glomers.mjs")
    // Maelstrom starts the program itself.
    yield* fileSystem.chmod(executable, 0o755)
    // The workers inherit this variable, so no node of a cluster stores its data in the user's home folder.
    process.env["XDG_STATE_HOME"] = path.join(folder, "state")
    vitest.provide("executable", executable)
    return () => Effect.runPromise(fileSystem.remove(folder, { recursive: true }))
  }).pipe(Effect.provide(NodeServices.layer), Effect.runPromise)
