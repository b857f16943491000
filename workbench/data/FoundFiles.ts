/** Reads files and folders that may not exist. */
import { Effect, FileSystem, Option, type PlatformError } from "effect"
import { codeOf } from "../../src/services/storage/Files.ts"

/** None if a path does not exist, as when a parent of it is a file. Any other error, such as of permission, remains. */
export const ifFound = <A, R>(
  read: Effect.Effect<A, PlatformError.PlatformError, R>
): Effect.Effect<Option.Option<A>, PlatformError.PlatformError, R> =>
  Effect.catchIf(
    Effect.asSome(read),
    ({ reason }) => reason._tag === "NotFound" || codeOf(reason.cause) === "ENOTDIR",
    () => Effect.succeedNone
  )

/** The text of a file, if it exists. */
export const textOf = (
  file: string
): Effect.Effect<Option.Option<string>, PlatformError.PlatformError, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) => ifFound(fileSystem.readFileString(file)))

/** The names in a folder. A folder that does not exist has none. */
export const namesIn = (
  folder: string
): Effect.Effect<ReadonlyArray<string>, PlatformError.PlatformError, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) =>
    Effect.map(
      ifFound(fileSystem.readDirectory(folder)),
      Option.getOrElse(() => [])
    )
  )
