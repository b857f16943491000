/** `--data-dir`: the directory that contains one data folder per node. */
import { Effect, FileSystem, Layer, Option, Path, type PlatformError, Schedule } from "effect"
import { makeFolders } from "../../../../src/services/storage/Files.ts"
import { Storage, StorageOfNode } from "../../../../src/services/storage/Storage.ts"
import { lock } from "../../../../src/services/storage/lock.ts"
import * as LogWriter from "../../../../src/services/storage/LogWriter.ts"
import { type FolderInUse, StorageError } from "../../../../src/services/storage/StorageError.ts"

/**
 * The storage of each node is the folder `<directory>/<node id>`. `storageIn` is `Storage.layer` for a node that has
 * locked its folder with {@link claim}.
 */
export const layer = (directory: string, storageIn = Storage.layerLocked) =>
  Layer.effect(
    StorageOfNode,
    Effect.gen(function* () {
      const path = yield* Path.Path
      const services = yield* Effect.context<FileSystem.FileSystem | Path.Path>()
      return (node) => {
        const folder = path.join(directory, folderName(node))
        return Layer.effect(Storage, Effect.map(Storage, reporting)).pipe(
          Layer.provide(storageIn(folder)),
          Layer.provide(Layer.effectDiscard(Effect.mapError(create(folder), StorageError.because))),
          Layer.provide(Layer.succeedContext(services))
        )
      }
    })
  )

/**
 * Fails with `StorageError` if the node could not use its folder: it cannot be created or written, its disk is full, or
 * a log is damaged. The folder may be in use by the node's present process.
 */
export const check = Effect.fn("DataDirectory.check")(
  function* (directory: string, node: string) {
    const fileSystem = yield* FileSystem.FileSystem
    const folder = (yield* Path.Path).join(directory, folderName(node))
    yield* create(folder)
    const probe = yield* fileSystem.makeTempFileScoped({ directory: folder, prefix: "probe-" })
    yield* fileSystem.writeFile(probe, new Uint8Array(1 << 16))
    const logs = (yield* fileSystem.readDirectory(folder)).filter((name) => name.endsWith(".log"))
    for (const path of logs.map((name) => `${folder}/${name}`)) {
      yield* LogWriter.contentsOf(path, yield* fileSystem.readFile(path))
    }
  },
  Effect.scoped,
  Effect.mapError((error) => (error._tag === "StorageError" ? error : StorageError.because(error)))
)

/**
 * Locks the folder of a cluster's node until the scope closes, and stores the cluster's creation time in it. Waits
 * while a paused predecessor holds the lock: once resumed, that process finds that it was replaced, and ends. Fails if
 * a node of another cluster holds the lock.
 *
 * Logs a warning if the data is from an earlier cluster of the same name. Returns whether the folder is new.
 */
export const claim = Effect.fn("DataDirectory.claim")(function* (directory: string, node: string, created: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = (yield* Path.Path).join(directory, folderName(node))
  const file = `${folder}/cluster`
  const before = yield* Effect.option(fileSystem.readFileString(file))
  const isOurs = Option.contains(before, created)
  const inUse = (error: StorageError | FolderInUse) => isOurs && error._tag === "FolderInUse"
  yield* Effect.catchIf(lock(folder), inUse, ({ text }) =>
    Effect.andThen(
      Effect.logWarning(`${node} waits for its folder: ${text}`),
      Effect.retry(lock(folder), { while: inUse, schedule: Schedule.spaced(100) })
    )
  )
  if (Option.isSome(before) && !isOurs) {
    yield* Effect.logWarning(
      `${folder} has the data of an earlier cluster, which was created at ${before.value}: ${node} continues with it. ` +
        `For an empty cluster, use another --data-dir`
    )
  }
  yield* Effect.mapError(fileSystem.writeFileString(file, created), StorageError.because)
  return Option.isNone(before)
})

/** Logs when the disk begins to fail, and when it works again. Thousands of requests may fail in between. */
const reporting = (storage: Storage["Service"]): Storage["Service"] => {
  let isFailing = false
  const report = (fails: boolean, text: string) =>
    Effect.suspend(() => {
      if (fails === isFailing) {
        return Effect.void
      }
      isFailing = fails
      return fails ? Effect.logError(text) : Effect.logInfo(text)
    })
  const watched = (written: Effect.Effect<void, StorageError>) =>
    written.pipe(
      Effect.tapError(({ text }) => report(true, text)),
      Effect.tap(() => report(false, "the disk works again"))
    )
  return Storage.of({
    open: (name, record) =>
      Effect.map(storage.open(name, record), ({ log, recovered }) => ({
        recovered,
        log: {
          append: log.append,
          sync: watched(log.sync),
          replace: (records) => watched(log.replace(records)),
          get length() {
            return log.length
          },
          get size() {
            return log.size ?? 0
          }
        }
      }))
  })
}

/** Creates a folder and its parents. Each is synced, so a power failure does not remove it with its content. */
const create = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<void, PlatformError.PlatformError, FileSystem.FileSystem | Path.Path> {
  const fileSystem = yield* FileSystem.FileSystem
  const parent = (yield* Path.Path).dirname(folder)
  if (!(yield* fileSystem.exists(parent))) {
    yield* create(parent)
  }
  yield* makeFolders(folder)
  yield* Effect.scoped(Effect.flatMap(fileSystem.open(parent), ({ sync }) => sync))
})

/** The id of a node may contain characters that are not allowed in a folder name. */
const folderName = (node: string): string => encodeURIComponent(node).replace(/^\./, "%2E")
