/** Creates folders and describes errors of the operating system. It must load in browsers too, for simulated disks. */
import { Effect, FileSystem, type PlatformError, Predicate } from "effect"

/**
 * Creates a folder, and its parents if necessary. Node's own recursive option never returns if the folder cannot be
 * created, such as in `/proc`.
 */
export const makeFolders = (
  folder: string,
  options?: { readonly mode: number }
): Effect.Effect<void, PlatformError.PlatformError, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fileSystem) => {
    const [, parent] = /^(.+)[/\\][^/\\]+[/\\]*$/.exec(folder) ?? []
    // Another process may create the same folder at the same time.
    const make = fileSystem
      .makeDirectory(folder, options)
      .pipe(Effect.catchReason("PlatformError", "AlreadyExists", () => Effect.void))
    return parent === undefined
      ? make
      : Effect.catchReason(make, "PlatformError", "NotFound", () => Effect.andThen(makeFolders(parent, options), make))
  })

/** The options of {@link makeFolders} for folders with a node's data, which other users must not read. */
export const ownerOnly = { mode: 0o700 }

/** Describes an error in one line, with its file if there is one: `notes/a.log: no space left on device (ENOSPC)`. */
export const describe = ({ message, reason }: PlatformError.PlatformError): string => {
  const meaning = describeErrno(reason.cause)
  const path = "pathOrDescriptor" in reason ? reason.pathOrDescriptor : undefined
  return meaning === undefined ? message : Predicate.isString(path) ? `${path}: ${meaning}` : meaning
}

/**
 * The meaning and the code of an error of the operating system: from its number, or from its message if Node's list of
 * errors is unavailable, such as in browsers. `undefined` for any other error.
 */
export const describeErrno = (error: unknown): string | undefined => {
  const number = Predicate.hasProperty(error, "errno") && Predicate.isNumber(error.errno) ? error.errno : 0
  const known = globalThis.process?.getBuiltinModule("node:util").getSystemErrorMap().get(number)
  const [, code, text] = /^([A-Z][A-Z\d]+): (.+?), \w+/.exec(error instanceof Error ? error.message : "") ?? []
  const [name, meaning] = known ?? [code, text]
  return meaning === undefined ? undefined : `${meaning} (${name})`
}

/** The code of an error of the operating system, such as `ENOENT`. Empty for any other error. */
export const codeOf = (error: unknown): string =>
  Predicate.hasProperty(error, "code") && Predicate.isString(error.code) ? error.code : ""
