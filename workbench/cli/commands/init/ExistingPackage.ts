/** Inspects a folder that may hold a package already, so that `glomers init` breaks nothing there. */
import { Effect, FileSystem, Path, type PlatformError, Schema } from "effect"

/** The configuration that Vitest reads in a folder. Vitest reads only one, so a second file would hide it. */
export const testConfig = Effect.fn("ExistingPackage.testConfig")(function* (
  folder: string
): Effect.fn.Return<string | undefined, PlatformError.PlatformError, FileSystem.FileSystem> {
  const names = yield* (yield* FileSystem.FileSystem).glob(`{vite,vitest}.config.{,c,m}{js,ts}`, { root: folder })
  // Vitest prefers its own configuration to that of Vite.
  return names.at(-1)
})

/** Whether the `package.json` of a folder declares ES modules. */
export const hasEsModules = Effect.fn("ExistingPackage.hasEsModules")(function* (
  folder: string
): Effect.fn.Return<boolean, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> {
  const file = (yield* Path.Path).join(folder, "package.json")
  const text = yield* (yield* FileSystem.FileSystem).readFileString(file)
  return yield* Effect.isSuccess(Schema.decodeEffect(EsManifest)(text))
})

const EsManifest = Schema.fromJsonString(Schema.Struct({ type: Schema.Literal("module") }))

/** The files of a package whose format of modules may depend on its `type`. A script in `bin` needs no extension. */
export const sources = Effect.fn("ExistingPackage.sources")(function* (
  folder: string
): Effect.fn.Return<ReadonlyArray<string>, PlatformError.PlatformError, FileSystem.FileSystem> {
  const patterns = ["**/*.{js,jsx,ts,tsx}", ".*.{js,ts}", ".*/**/*.{js,ts}", "bin/*", "!**/node_modules/**"]
  return yield* (yield* FileSystem.FileSystem).glob(patterns, { root: folder })
})
