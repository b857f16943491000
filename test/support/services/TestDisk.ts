/** A disk in memory, which loses in a crash what was not synced. */
import { Effect, FileSystem, Latch, Layer, PlatformError } from "effect"
import { Storage } from "../../../src/services/storage/Storage.ts"
import type { StorageError } from "../../../src/services/storage/StorageError.ts"

export interface TestDisk {
  /** The storage of one incarnation. What it writes after the next crash does not reach the disk. */
  storage(): Layer.Layer<Storage, StorageError>
  /** Drops all bytes that were not synced. */
  crash(): void
  /** The text of a file, such as `broadcast.log`. */
  read(name: string): string
  /** The text of all files. */
  readAll(): string
  /** Stores a file, as an earlier release might have left it. */
  write(name: string, content: string | Uint8Array): void
  /** The bytes in all files. */
  size(): number
  /** Decides what syncs do from now on, including those that hang at present. */
  letSyncs(outcome: "succeed" | "hang" | "fail"): void
  /** Sets how many bytes fit on the disk. A write that does not fit stores its beginning, and fails. */
  resize(bytes: number): void
  /** How many records were appended to any log, whether they have reached the disk or not. */
  appended(): number
}

interface File {
  bytes: Buffer
  synced: Buffer
}

export const make = (): TestDisk => {
  let files = new Map<string, File>()
  let isFailing = false
  let appended = 0
  let capacity = Infinity
  const size = () => [...files.values()].reduce((sum, { bytes }) => sum + bytes.length, 0)
  const room = () => Math.max(0, capacity - size())
  const answers = Latch.makeUnsafe(true)
  // A sync takes a turn, so a node that does not wait for it replies first.
  const beforeSync = Effect.flatMap(Effect.andThen(Effect.yieldNow, answers.await), () =>
    isFailing ? Effect.fail(failure) : Effect.void
  )
  const counting = Effect.map(Storage, (storage) =>
    Storage.of({
      open: (name, record) =>
        Effect.map(storage.open(name, record), ({ log, recovered }) => ({
          recovered,
          log: Object.assign(Object.create(log), { append: (value: any) => void (appended++, log.append(value)) })
        }))
    })
  )
  return {
    storage: () =>
      Layer.effect(Storage, counting).pipe(
        Layer.provide(Storage.layer(folder)),
        Layer.provide(Layer.succeed(FileSystem.FileSystem, fileSystemOf(files, beforeSync, room)))
      ),
    crash: () => {
      files = new Map([...files].map(([path, { synced }]) => [path, fileOf(synced)]))
    },
    read: (name) => files.get(`${folder}/${name}`)?.bytes.toString() ?? "",
    readAll: () => Array.from(files.values(), ({ bytes }) => bytes.toString()).join(""),
    write: (name, content) => void files.set(`${folder}/${name}`, fileOf(Buffer.from(content))),
    size,
    resize: (bytes) => void (capacity = bytes),
    letSyncs: (outcome) => {
      isFailing = outcome === "fail"
      void (outcome === "hang" ? answers.closeUnsafe() : answers.openUnsafe())
    },
    appended: () => appended
  }
}

const folder = "disk"

const fileOf = (bytes: Buffer): File => ({ bytes, synced: bytes })

const failure = PlatformError.systemError({ _tag: "Unknown", module: "FileSystem", method: "sync" })

const cause = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" })
const noSpace = PlatformError.systemError({ _tag: "Unknown", module: "FileSystem", method: "writeAll", cause })

const fileSystemOf = (
  files: Map<string, File>,
  beforeSync: Effect.Effect<void, PlatformError.PlatformError>,
  room: () => number
) =>
  FileSystem.makeNoop({
    makeDirectory: () => Effect.void,
    readFile: (path) => Effect.sync(() => files.get(path)!.bytes),
    rename: (from, to) => Effect.sync(() => void (files.set(to, files.get(from)!) && files.delete(from))),
    remove: (path) => Effect.sync(() => void files.delete(path)),
    open: (path) =>
      Effect.sync(() => {
        const file = files.get(path) ?? fileOf(Buffer.alloc(0))
        files.set(path, file)
        const handle: Pick<FileSystem.File, "sync" | "truncate" | "writeAll"> = {
          writeAll: (bytes) =>
            Effect.suspend(() => {
              const written = bytes.subarray(0, room())
              file.bytes = Buffer.concat([file.bytes, written])
              return written.length < bytes.length ? Effect.fail(noSpace) : Effect.void
            }),
          truncate: (length) => Effect.sync(() => void (file.bytes = file.bytes.subarray(0, Number(length)))),
          sync: Effect.andThen(
            beforeSync,
            Effect.sync(() => void (file.synced = file.bytes))
          )
        }
        return handle as FileSystem.File
      })
  })
