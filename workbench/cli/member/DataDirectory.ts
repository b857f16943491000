/** `--data-dir`: the directory that contains one data folder per node. */
import { Effect, FileSystem, Layer, Option, type Path } from "effect"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import { Storage, StorageOfNode } from "../../../src/services/storage/Storage.ts"
import { lock } from "../../../src/services/storage/lock.ts"
import * as LogReader from "../../../src/services/storage/LogReader.ts"
import { StorageError } from "../../../src/services/storage/StorageError.ts"

/**
 * The storage of each node is the folder `<directory>/<node id>`. `storageIn` is `Storage.layer` for a node that has
 * locked its folder with {@link claim}.
 */
export const layer = (directory: string, storageIn = Storage.layerLocked) =>
  Layer.effect(
    StorageOfNode,
    Effect.map(
      Effect.context<FileSystem.FileSystem | Path.Path>(),
      (services) => (node) =>
        Layer.provide(DataFolder.layer(directory, node, storageIn), Layer.succeedContext(services))
    )
  )

/**
 * Fails with `StorageError` if the node could not use its folder: it cannot be created or written, its disk is full, or
 * a log is damaged. The folder may be in use by the node's present process.
 */
export const check = Effect.fn("DataDirectory.check")(
  function* (directory: string, node: string) {
    const fileSystem = yield* FileSystem.FileSystem
    const folder = yield* DataFolder.pathOf(directory, node)
    yield* DataFolder.create(folder)
    const probe = yield* fileSystem.makeTempFileScoped({ directory: folder, prefix: "probe-" })
    yield* fileSystem.writeFile(probe, new Uint8Array(1 << 16))
    const logs = (yield* fileSystem.readDirectory(folder)).filter((name) => name.endsWith(".log"))
    for (const path of logs.map((name) => `${folder}/${name}`)) {
      yield* LogReader.read(path)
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
 * Logs a warning if the data is from an earlier cluster of the same name.
 */
export const claim = Effect.fn("DataDirectory.claim")(function* (directory: string, node: string, created: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* DataFolder.pathOf(directory, node)
  const file = `${folder}/cluster`
  const before = yield* Effect.option(fileSystem.readFileString(file))
  const isOurs = Option.contains(before, created)
  yield* isOurs ? DataFolder.lockOnceFree(node, folder) : lock(folder)
  if (Option.isSome(before) && !isOurs) {
    yield* Effect.logWarning(
      `${folder} has the data of an earlier cluster, which was created at ${before.value}: ${node} continues with it. ` +
        `For an empty cluster, use another --data-dir`
    )
  }
  yield* Effect.mapError(fileSystem.writeFileString(file, created), StorageError.because)
})
