/**
 * A disk in memory that behaves as Linux does. Its page cache outlives a process but not a crash of the machine, a
 * failed sync marks its bytes as written, and an operation that reports an error may have taken effect.
 */
import { Effect, Exit, FileSystem, Latch, Layer, PlatformError, Stream } from "effect"
import { Storage } from "../../../src/services/storage/Storage.ts"
import type { StorageError } from "../../../src/services/storage/StorageError.ts"
import * as CachedFile from "./storage/CachedFile.ts"

export interface TestDisk {
  /** The storage of one incarnation. What it writes after the next crash or kill does not reach the disk. */
  storage(): Layer.Layer<Storage, StorageError>
  /** Cuts the power. By default, all files keep their names, and lose the bytes that were not synced. */
  crash(unsynced?: Unsynced): void
  /** Ends the process, and keeps the page cache. */
  kill(): void
  /** Calls `faultOf` before each further operation, and injects the returned fault. */
  inject(faultOf: (operation: Operation) => Fault | undefined): void
  /** The text of a file, such as `broadcast.log`. */
  read(name: string): string
  /** The text of all files. */
  readAll(): string
  /** The names, the cache, the platter and the capacity, as a text that is equal for disks in the same state. */
  state(): string
  /** Stores a file, as an earlier release might have left it. */
  write(name: string, content: string | Uint8Array): void
  /** Removes a file, as an operator might. */
  remove(name: string): void
  /** The bytes in all files. */
  size(): number
  /** Decides what syncs do from now on, including those that hang at present. */
  letSyncs(outcome: "succeed" | "hang" | "fail"): void
  /** Sets how many bytes fit on the disk. A write that does not fit stores its beginning, and fails. */
  resize(bytes: number): void
  /** How many records were appended to any log, whether they have reached the disk or not. */
  appended(): number
}

/** The fate of unsynced names and bytes in a power failure. A torn write has zeros in place of its second half. */
export interface Unsynced {
  readonly names: "kept" | "lost"
  readonly bytes: "kept" | "torn" | "lost"
}

export type Operation =
  | "open"
  | "close"
  | "read"
  | "exists"
  | "append"
  | "overwrite"
  | "truncate"
  | "sync"
  | "sync folder"
  | "rename"
  | "remove"

/** An operation has a share of its effect, and then fails, or its process is killed. Only bytes can be halved. */
export interface Fault {
  readonly effect: CachedFile.Share
  readonly end: "EIO" | "ENOENT" | "ENOSPC" | "kill"
}

type Files = Map<string, CachedFile.CachedFile>

/** The files by their names in the cache, and by their names on the platter. */
interface Folder {
  readonly files: Files
  listed: Files
}

export const make = (): TestDisk => {
  let current: Folder = { files: new Map(), listed: new Map() }
  let faultOf: ((operation: Operation) => Fault | undefined) | undefined
  let isFailing = false
  let appended = 0
  let capacity = Infinity
  const size = () => [...current.files.values()].reduce((sum, { cache }) => sum + cache.length, 0)
  const room = () => Math.max(0, capacity - size())
  const answers = Latch.makeUnsafe(true)
  // A sync takes a turn, so a node that does not wait for it replies first.
  const beforeSync = Effect.andThen(Effect.yieldNow, answers.await)

  /** Leaves the old process with a folder of its own, so its further operations do not reach the disk. */
  const kill = () => {
    const copies = new Map([...current.files, ...current.listed].map(([, file]) => [file, { ...file }]))
    const copy = (files: Files) => new Map([...files].map(([path, file]) => [path, copies.get(file)!]))
    current = { files: copy(current.files), listed: copy(current.listed) }
  }

  const operateIn =
    (mounted: Folder): Operate =>
    (operation, perform) =>
      Effect.suspend(() => {
        const injected = mounted === current ? faultOf?.(operation) : undefined
        const fault = isFailing && operation.startsWith("sync") ? ({ effect: "none", end: "EIO" } as const) : injected
        if (fault === undefined) {
          return perform("all")
        }
        // Even a failed sync without effect marks its bytes as written.
        if (fault.effect !== "none" || (operation === "sync" && fault.end !== "kill")) {
          perform(fault.effect)
        }
        return fault.end === "kill" ? Effect.andThen(Effect.sync(kill), Effect.interrupt) : fail(operation, fault.end)
      })

  const counting = Effect.map(Storage, (storage) =>
    Storage.of({
      open: (name, record, fold) =>
        Effect.map(storage.open(name, record, fold), ({ log, recovered }) => ({
          recovered,
          log: Object.assign(Object.create(log), { append: (value: any) => void (appended++, log.append(value)) })
        }))
    })
  )
  return {
    storage: () =>
      Layer.effect(Storage, counting).pipe(
        Layer.provide(Storage.layer(folder)),
        Layer.provide(Layer.succeed(FileSystem.FileSystem, fileSystemOf(current, operateIn(current), beforeSync, room)))
      ),
    crash: ({ bytes, names } = { bytes: "lost", names: "kept" }) => {
      kill()
      const files = names === "kept" ? current.files : current.listed
      for (const [path, file] of files) {
        if (bytes !== "lost") {
          CachedFile.sync(file, bytes === "torn" ? "half" : "all")
        }
        files.set(path, CachedFile.of(file.platter))
      }
      current = { files, listed: new Map(files) }
    },
    kill,
    inject: (next) => void (faultOf = next),
    read: (name) => current.files.get(`${folder}/${name}`)?.cache.toString() ?? "",
    readAll: () => Array.from(current.files.values(), ({ cache }) => cache.toString()).join(""),
    state: () => {
      // One file can have different names in the cache and on the platter.
      const all = [...new Set([...current.files.values(), ...current.listed.values()])]
      const names = (files: Files) => Array.from(files, ([path, file]) => [path, all.indexOf(file)])
      return JSON.stringify([names(current.files), names(current.listed), all.map(CachedFile.state), capacity])
    },
    write: (name, content) => {
      const file = CachedFile.of(Buffer.from(content))
      current.files.set(`${folder}/${name}`, file)
      current.listed.set(`${folder}/${name}`, file)
    },
    remove: (name) => void current.files.delete(`${folder}/${name}`),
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

type Outcome<A> = Exit.Exit<A, PlatformError.PlatformError>

/** Runs an operation, unless a fault prevents that. */
type Operate = <A>(
  operation: Operation,
  perform: (share: CachedFile.Share) => Outcome<A>
) => Effect.Effect<A, PlatformError.PlatformError>

const meanings = { EIO: "i/o error", ENOENT: "no such file or directory", ENOSPC: "no space left on device" }

const fail = (method: Operation, code: keyof typeof meanings): Outcome<never> => {
  const cause = Object.assign(new Error(`${code}: ${meanings[code]}, ${method}`), { code })
  const _tag = code === "ENOENT" ? "NotFound" : "Unknown"
  return Exit.fail(PlatformError.systemError({ _tag, module: "FileSystem", method, cause }))
}

/** Three pieces, so that frames are cut in many places. */
const inPieces = (bytes: Uint8Array) =>
  Stream.fromIterable(
    [0, 1, 2].map((part) => bytes.subarray((part * bytes.length) / 3, ((part + 1) * bytes.length) / 3))
  )

const fileSystemOf = (mounted: Folder, operate: Operate, beforeSync: Effect.Effect<void>, room: () => number) => {
  const { files } = mounted
  const change = (operation: Operation, perform: (share: CachedFile.Share) => unknown) =>
    operate(operation, (share) => Exit.succeed(void perform(share)))
  const onFile = <A>(operation: Operation, path: string, perform: (file: CachedFile.CachedFile) => A) =>
    operate(operation, () => (files.has(path) ? Exit.succeed(perform(files.get(path)!)) : fail(operation, "ENOENT")))

  const appending = (file: CachedFile.CachedFile): Partial<FileSystem.File> => ({
    writeAll: (bytes) =>
      operate("append", (share) => {
        const written = CachedFile.partOf(bytes, share).subarray(0, room())
        CachedFile.write(file, file.cache.length, written)
        return written.length < bytes.length ? fail("append", "ENOSPC") : Exit.void
      }),
    truncate: (size = 0) => change("truncate", () => CachedFile.truncate(file, size)),
    sync: Effect.andThen(
      beforeSync,
      change("sync", (share) => CachedFile.sync(file, share))
    )
  })

  const overwriting = (file: CachedFile.CachedFile): Partial<FileSystem.File> => {
    let position = 0
    return {
      seek: (offset) => Effect.sync(() => BigInt((position = Number(offset)))),
      writeAll: (bytes) =>
        change("overwrite", (share) => {
          CachedFile.write(file, position, CachedFile.partOf(bytes, share))
          position += bytes.length
        })
    }
  }

  const syncFolder = change("sync folder", () => (mounted.listed = new Map(files)))

  const openOrCreate = (path: string): Partial<FileSystem.File> => {
    if (path === folder || path === `${folder}/`) {
      return { sync: Effect.andThen(beforeSync, syncFolder) }
    }
    files.set(path, files.get(path) ?? CachedFile.of(Buffer.alloc(0)))
    return appending(files.get(path)!)
  }

  return FileSystem.makeNoop({
    makeDirectory: () => Effect.void,
    exists: (path) => operate("exists", () => Exit.succeed(files.has(path))),
    readDirectory: () =>
      operate("read", () => Exit.succeed(Array.from(files.keys(), (path) => path.slice(folder.length + 1)))),
    readFileString: (path) => onFile("read", path, ({ cache }) => cache.toString()),
    stream: (path) => Stream.flatMap(Stream.fromEffect(onFile("read", path, ({ cache }) => cache)), inPieces),
    rename: (from, to) => onFile("rename", from, (file) => void files.set(to, file).delete(from)),
    remove: (path) => change("remove", () => files.delete(path)),
    open: Effect.fnUntraced(function* (path, options) {
      const handle = yield* Effect.acquireRelease(
        options?.flag === "r+"
          ? onFile("open", path, overwriting)
          : operate("open", () => Exit.succeed(openOrCreate(path))),
        // As in Effect's file system for Node, an error of closing is a defect.
        () => Effect.orDie(change("close", () => {}))
      )
      return handle as FileSystem.File
    })
  })
}
