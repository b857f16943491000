/** `--data-dir`: the directory that contains one data folder per node. */
import { Effect, FileSystem, Layer, type Path } from "effect"
import * as DataFolder from "../../../src/services/storage/DataFolder.ts"
import { Storage, StorageOfNode } from "../../../src/services/storage/Storage.ts"
import * as LogReader from "../../../src/services/storage/LogReader.ts"
import { StorageError } from "../../../src/services/storage/StorageError.ts"

/**
 * The storage of each node is the folder `<directory>/<node id>`. `storageIn` is `Storage.layer` for a node that has
 * locked its folder already.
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
