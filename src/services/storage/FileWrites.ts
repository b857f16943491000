/** The operations on files that `LogWriter` and `JournalList` are built from, and the meaning of their errors. */
import { Bytes, Effect, Exit, FileSystem, type PlatformError, Scope, Stream } from "effect"
import { codeOf } from "./Files.ts"

/** A file that is open until `close` runs or its scope closes. */
export interface OpenFile {
  readonly handle: FileSystem.File
  /** Ignores an error of closing, which Effect reports as a defect. Only a sync decides whether bytes are stored. */
  readonly close: Effect.Effect<void>
}

/** Opens a file for appending, and creates it if necessary. The flag `r+` opens a file for overwriting instead. */
export const openFile = Effect.fnUntraced(function* (
  fileSystem: FileSystem.FileSystem,
  parent: Scope.Scope,
  path: string,
  flag: "a" | "r+" = "a"
): Effect.fn.Return<OpenFile, PlatformError.PlatformError> {
  const scope = yield* Scope.fork(parent)
  const close = Effect.ignoreCause(Scope.close(scope, Exit.void))
  const handle = yield* fileSystem.open(path, { flag }).pipe(
    Scope.provide(scope),
    Effect.onError(() => close)
  )
  return { handle, close }
})

/** Appends a line to a file, and syncs it. */
export const appendLine = Effect.fnUntraced(function* (
  fileSystem: FileSystem.FileSystem,
  path: string,
  line: Uint8Array
): Effect.fn.Return<void, PlatformError.PlatformError, Scope.Scope> {
  const handle = yield* fileSystem.open(path, { flag: "a" })
  yield* handle.writeAll(Bytes.concat([line, new TextEncoder().encode("\n")]))
  yield* handle.sync
}, Effect.scoped)

/** Replaces a file's content atomically, and syncs the file and its folder. Only one call may run at a time. */
export const replaceFile = Effect.fnUntraced(function* (
  path: string,
  text: string
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem | Scope.Scope> {
  const fileSystem = yield* FileSystem.FileSystem
  const { close, handle } = yield* openFile(fileSystem, yield* Effect.scope, `${path}.new`)
  yield* handle.truncate(0).pipe(
    Effect.andThen(handle.writeAll(new TextEncoder().encode(text))),
    Effect.andThen(handle.sync),
    Effect.ensuring(close),
    Effect.andThen(fileSystem.rename(`${path}.new`, path)),
    Effect.onError(() => Effect.ignore(fileSystem.remove(`${path}.new`, { force: true })))
  )
  yield* (yield* fileSystem.open(path.replace(/[^/\\]*$/, "") || ".")).sync
}, Effect.scoped)

/** Overwrites the bytes of a file from the position `start` on, without a sync. */
export const overwrite = Effect.fnUntraced(function* (
  fileSystem: FileSystem.FileSystem,
  path: string,
  start: number,
  bytes: Uint8Array
): Effect.fn.Return<void, PlatformError.PlatformError, Scope.Scope> {
  const { close, handle } = yield* openFile(fileSystem, yield* Effect.scope, path, "r+")
  yield* handle.seek(BigInt(start), "start")
  yield* Effect.ensuring(handle.writeAll(bytes), close)
}, Effect.scoped)

/**
 * Whether the failed rename of a file of `length` bytes may have taken effect, as it can after an I/O error or on NFS.
 * A rename is atomic, so it had no effect if the source still exists. A missing source may have been removed, and a
 * target of another length is then the old file. The result is true if these checks fail too.
 */
export const mayBeRenamed = Effect.fnUntraced(
  function* (
    fileSystem: FileSystem.FileSystem,
    source: string,
    target: string,
    length: number
  ): Effect.fn.Return<boolean, PlatformError.PlatformError> {
    const lengths = Stream.map(fileSystem.stream(target), (piece) => piece.length)
    return !(yield* fileSystem.exists(source)) && (yield* Stream.runSum(lengths)) === length
  },
  Effect.orElseSucceed(() => true)
)

export const isDiskFull = ({ reason }: PlatformError.PlatformError): boolean =>
  ["ENOSPC", "EDQUOT"].includes(codeOf(reason.cause))
