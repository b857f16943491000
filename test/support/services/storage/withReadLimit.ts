import { Effect, FileSystem, PlatformError } from "effect"

/** Refuses to read a file of more than this many bytes at once, as Node does beyond 2 GiB. */
export const withReadLimit = (bytes: number) =>
  Effect.updateService(FileSystem.FileSystem, (real) => ({
    ...real,
    readFile: (path) =>
      Effect.filterOrFail(
        real.readFile(path),
        ({ length }) => length <= bytes,
        () => PlatformError.badArgument({ module: "FileSystem", method: "readFile", description: "file too large" })
      )
  }))
