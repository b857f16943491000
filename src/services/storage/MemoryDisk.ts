/** The disk of a node in a test. It is kept in memory, takes no time, and loses in a crash what was not synced. */
import { Bytes, Effect, FileSystem, Layer } from "effect"
import { Storage } from "./Storage.ts"
import type { StorageError } from "./StorageError.ts"

export interface MemoryDisk {
  readonly storage: Layer.Layer<Storage, StorageError>
  /** Returns the disk as a crash would leave it now. Later writes to this disk do not reach the returned one. */
  afterCrash(): MemoryDisk
}

/** The writes to a file, and how many of them are synced. It is mutable, as a file is. */
interface File {
  writes: Array<Uint8Array>
  synced: number
}

export const make = (files: Map<string, File> = new Map()): MemoryDisk => ({
  storage: Layer.provide(Storage.layer("disk"), Layer.succeed(FileSystem.FileSystem, fileSystemOf(files))),
  afterCrash: () =>
    make(
      new Map(Array.from(files, ([path, { synced, writes }]) => [path, { synced, writes: writes.slice(0, synced) }]))
    )
})

/** The operations that a log needs. */
const fileSystemOf = (files: Map<string, File>): FileSystem.FileSystem =>
  FileSystem.makeNoop({
    makeDirectory: () => Effect.void,
    readFile: (path) => Effect.sync(() => Bytes.concat(files.get(path)!.writes)),
    rename: (from, to) => Effect.sync(() => void files.set(to, files.get(from)!).delete(from)),
    remove: (path) => Effect.sync(() => void files.delete(path)),
    open: (path) =>
      Effect.sync(() => {
        const file = files.get(path) ?? { writes: [], synced: 0 }
        files.set(path, file)
        const handle: Pick<FileSystem.File, "sync" | "truncate" | "writeAll"> = {
          writeAll: (bytes) => Effect.sync(() => void file.writes.push(bytes)),
          truncate: (length) =>
            Effect.sync(() => void (file.writes = [Bytes.concat(file.writes).subarray(0, Number(length))])),
          sync: Effect.sync(() => void (file.synced = file.writes.length))
        }
        return handle as FileSystem.File
      })
  })
