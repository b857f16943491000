/** The folder of one node in the directory that `--data-dir` names. */
import { Effect, FileSystem, Layer, Path, type PlatformError, Schedule, type Scope } from "effect"
import { makeFolders, ownerOnly } from "./Files.ts"
import * as Folder from "./Folder.ts"
import { lock } from "./lock.ts"
import { Storage } from "./Storage.ts"
import { StorageError } from "./StorageError.ts"

/**
 * The storage in the folder `<directory>/<node id>`, which is created and locked. `storageIn` is `Storage.layer` for a
 * node that has locked its folder already.
 */
export const layer = (
  directory: string,
  node: string,
  storageIn = Storage.layerLocked
): Layer.Layer<Storage, StorageError, FileSystem.FileSystem | Path.Path> =>
  Layer.unwrap(
    Effect.gen(function* () {
      const folder = yield* pathOf(directory, node)
      yield* Effect.mapError(create(folder), StorageError.because)
      return storageIn(folder)
    })
  )

/**
 * The storage in the folder that `glomers bridge` gives a program by default. A paused predecessor may still have that
 * folder, so the node waits for it.
 */
export const layerOfBridge = (
  directory: string,
  node: string
): Layer.Layer<Storage, StorageError, FileSystem.FileSystem | Path.Path> =>
  layer(directory, node, (folder) => {
    const locked = Effect.andThen(lockOnceFree(node, folder), Effect.logInfo(`${node} keeps its data in ${folder}`))
    return Layer.effect(Storage, Folder.open(folder, locked))
  }).pipe(
    Layer.catch(({ text }) =>
      Layer.effect(Storage, Effect.fail(new StorageError({ text: `${text}; after --, ${alternatives}` })))
    )
  )

/** The ways on for a node that cannot use its usual folder. */
export const alternatives = "name another folder with --data-dir, or run without a disk with --durability memory"

/** Locks a node's folder until the scope closes. Waits while another process has it, and logs that. */
export const lockOnceFree = (
  node: string,
  folder: string
): Effect.Effect<void, StorageError, FileSystem.FileSystem | Scope.Scope> =>
  lock(folder).pipe(
    Effect.catchTag("FolderInUse", ({ text }) =>
      Effect.andThen(
        Effect.logWarning(`${node} waits for its folder: ${text}`),
        Effect.retry(lock(folder), { while: ({ _tag }) => _tag === "FolderInUse", schedule: Schedule.spaced(100) })
      )
    ),
    Effect.mapError(({ text }) => new StorageError({ text }))
  )

/** The path of a node's folder. The node's id is escaped, since it may have characters that a name must not have. */
export const pathOf = (directory: string, node: string): Effect.Effect<string, never, Path.Path> =>
  Effect.map(Path.Path, (path) => path.join(directory, encodeURIComponent(node).replace(/^\./, "%2E")))

/** Creates a private folder and its parents. Each is synced, so a power failure does not remove it with its content. */
export const create = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> {
  const fileSystem = yield* FileSystem.FileSystem
  const parent = (yield* Path.Path).dirname(folder)
  if (!(yield* fileSystem.exists(parent))) {
    yield* create(parent)
  }
  yield* makeFolders(folder, ownerOnly)
  yield* Effect.scoped(Effect.flatMap(fileSystem.open(parent), ({ sync }) => sync))
})
