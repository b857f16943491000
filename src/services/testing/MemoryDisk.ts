/** The disk of a node in a test. It is kept in memory, takes no time, and loses in a crash what was not synced. */
import { Effect, FileSystem, Layer, PlatformError, Stream } from "effect"
import { Storage } from "../storage/Storage.ts"
import type { StorageError } from "../storage/StorageError.ts"

export interface MemoryDisk {
  readonly storage: Layer.Layer<Storage, StorageError>
  /** Returns the disk as a crash would leave it now. Later writes to this disk do not reach the returned one. */
  afterCrash(): MemoryDisk
}

/** The writes to a file, and how many of them are synced. It is mutable, as a file is. */
interface File {
  readonly writes: Array<Write>
  synced: number
}

/** Bytes from the position `at` on, and the size of the file afterwards. A truncation has no bytes. */
interface Write {
  readonly at: number
  readonly bytes: Uint8Array
  readonly size: number
}

export const make = (files: Map<string, File> = new Map()): MemoryDisk => ({
  storage: Layer.provide(Storage.layer(folder), Layer.succeed(FileSystem.FileSystem, fileSystemOf(files))),
  afterCrash: () =>
    make(
      new Map(Array.from(files, ([path, { synced, writes }]) => [path, { synced, writes: writes.slice(0, synced) }]))
    )
})

const folder = "disk"

/** The operations that a `Folder` needs. */
const fileSystemOf = (files: Map<string, File>): FileSystem.FileSystem =>
  FileSystem.makeNoop({
    makeDirectory: () => Effect.void,
    exists: (path) => Effect.sync(() => files.has(path)),
    readDirectory: () => Effect.sync(() => Array.from(files.keys(), (path) => path.slice(`${folder}/`.length))),
    readFileString: (path) =>
      Effect.suspend(() =>
        files.has(path)
          ? Effect.succeed(new TextDecoder().decode(contentOf(files.get(path)!)))
          : Effect.fail(PlatformError.systemError({ _tag: "NotFound", module: "FileSystem", method: "readFile" }))
      ),
    stream: (path) => Stream.sync(() => contentOf(files.get(path)!)),
    rename: (from, to) => Effect.sync(() => void files.set(to, files.get(from)!).delete(from)),
    remove: (path) => Effect.sync(() => void files.delete(path)),
    open: (path, options) =>
      Effect.sync(() => {
        const file = files.get(path) ?? { writes: [], synced: 0 }
        // Only the folder is opened without a flag.
        if (options?.flag !== undefined) {
          files.set(path, file)
        }
        return handleOf(file) as FileSystem.File
      })
  })

/** An open file, which appends unless `seek` has set a position. */
const handleOf = (file: File): Pick<FileSystem.File, "seek" | "sync" | "truncate" | "writeAll"> => {
  let position: number | undefined
  return {
    seek: (offset) => Effect.sync(() => BigInt((position = Number(offset)))),
    writeAll: (bytes) =>
      Effect.sync(() => {
        const at = position ?? sizeOf(file)
        file.writes.push({ at, bytes, size: Math.max(sizeOf(file), at + bytes.length) })
        position = position === undefined ? undefined : at + bytes.length
      }),
    truncate: (size = 0) => Effect.sync(() => void file.writes.push({ at: size, bytes: new Uint8Array(0), size })),
    sync: Effect.sync(() => void (file.synced = file.writes.length))
  }
}

const sizeOf = ({ writes }: File): number => writes.at(-1)?.size ?? 0

const contentOf = (file: File): Uint8Array => {
  const content = new Uint8Array(file.writes.reduce((max, { size }) => Math.max(max, size), 0))
  for (const { at, bytes } of file.writes) {
    content.set(bytes, at)
  }
  return content.subarray(0, sizeOf(file))
}
