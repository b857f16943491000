/** An append-only log in a file: recovers its records, appends with group commit, and replaces the file atomically. */
import { Effect, Exit, FileSystem, Result, Schema, Scope } from "effect"
import { explain } from "../../protocol/Text.ts"
import * as GroupCommit from "../GroupCommit.ts"
import { refusal } from "../StoredFormat.ts"
import * as LogFormat from "./LogFormat.ts"
import { StorageError } from "./StorageError.ts"

/** A log of one node. */
export interface StorageLog<A> {
  /**
   * Appends a record, without I/O: {@link sync} writes it. Records are kept in memory until a sync or a replacement
   * succeeds.
   */
  append(record: A): void

  /**
   * Completes when all records appended before are on the disk. Concurrent calls share one write. After a failure it is
   * unknown which records are on the disk. The next call writes them again.
   */
  readonly sync: Effect.Effect<void, StorageError>

  /**
   * Replaces the whole log by these records: a checkpoint. After a crash, either the old or the new log is on the disk.
   * The replacement begins with the call, whether or not the returned effect is run, so records appended later follow
   * it. Completes and fails like {@link sync}. After a failure the old log is still valid, and the next sync writes the
   * records appended to it.
   */
  replace(records: Iterable<A>): Effect.Effect<void, StorageError>

  /** The number of records, including those that are not on the disk yet. Used to schedule checkpoints. */
  readonly length: number
}

/** An opened log. `recovered` has the records on the disk, in order. Do not keep a reference to it. */
export interface Opened<A> {
  readonly recovered: ReadonlyArray<A>
  readonly log: StorageLog<A>
}

/** Fails with `StorageError` if a node could not recover this file. The node may be writing to the file meanwhile. */
export const check = Effect.fn("LogFile.check")(function* (path: string) {
  const bytes = yield* Effect.mapError(
    FileSystem.FileSystem.use((fileSystem) => fileSystem.readFile(path)),
    StorageError.because
  )
  yield* contentsOf(path, bytes)
})

/**
 * Opens the log `<folder>/<name>.log` until the scope closes, or creates it. Removes a torn write. Fails with
 * `StorageError` if the file is damaged in another way, has records of another schema, or cannot be read or written.
 */
export const open = Effect.fn("LogFile.open")(function* <A>(
  folder: string,
  name: string,
  record: Schema.Codec<A, Schema.Json>
): Effect.fn.Return<Opened<A>, StorageError, FileSystem.FileSystem | Scope.Scope> {
  const fileSystem = yield* FileSystem.FileSystem
  const scope = yield* Effect.scope
  const path = `${folder}/${name}.log`
  const orStorageError = Effect.mapError(StorageError.because)
  const openFile = Effect.fnUntraced(function* (path: string) {
    const own = yield* Scope.fork(scope)
    const close = Scope.close(own, Exit.void)
    const handle = yield* fileSystem.open(path, { flag: "a" }).pipe(
      Scope.provide(own),
      Effect.onError(() => close)
    )
    return { handle, close }
  })
  // A new file survives a crash only after its folder has been synced.
  const syncFolder = Effect.scoped(Effect.flatMap(fileSystem.open(folder), ({ sync }) => sync))
  const encodeRecord = Schema.encodeSync(record)
  const encode = (value: A) => JSON.stringify(encodeRecord(value))

  let file = yield* orStorageError(openFile(path))
  const bytes = yield* orStorageError(fileSystem.readFile(path))
  const { goodBytes, isSealed, records } = yield* contentsOf(path, bytes)
  const recovered = yield* decode(path, record, records)
  if (goodBytes < bytes.length) {
    yield* Effect.logWarning("Cut off a torn write at the end of a log", { path, bytes: bytes.length - goodBytes })
    yield* orStorageError(file.handle.truncate(goodBytes))
  }
  // The recovered records may be only in the page cache, and all later records depend on them.
  yield* orStorageError(Effect.andThen(file.handle.sync, syncFolder))

  /** The length that is certainly on the disk, without the seal at the end. */
  let syncedBytes = goodBytes - (isSealed ? LogFormat.seal.length : 0)
  /** The length with the seal. Undefined after a failure: anything may follow the synced part. */
  let fileBytes: number | undefined = goodBytes
  /** Whether the folder has been synced since the file was last replaced. */
  let isListed = true
  /** The records that are not on the disk. The first is number `firstPending` of all that were ever appended. */
  const pending: Array<string> = []
  let firstPending = 0
  let stored = recovered.length

  const settle = (end: number) => {
    pending.splice(0, Math.max(0, end - firstPending))
    firstPending = Math.max(firstPending, end)
  }

  /**
   * Marks the last write as synced, before its records are acknowledged. The seal survives a crash of the process in
   * the page cache. If it cannot be written, the next write removes the partial seal.
   */
  const seal = Effect.gen(function* () {
    if (fileBytes === syncedBytes && syncedBytes > 0) {
      fileBytes = undefined
      yield* file.handle.writeAll(LogFormat.seal)
      fileBytes = syncedBytes + LogFormat.seal.length
    }
  }).pipe(Effect.ignore)
  yield* seal
  // A crash in a simulation interrupts the node's operations.
  yield* Effect.addFinalizer(() => Effect.exit(seal))

  /** Writes the pending records up to `end`. Later records may be part of a replacement that waits for its turn. */
  const write = Effect.fnUntraced(function* (end: number) {
    if (!isListed) {
      yield* syncFolder
      isListed = true
    }
    const count = end - firstPending
    if (count <= 0) {
      return
    }
    // After a failed sync the system considers the pages clean, so another sync would succeed without writing them.
    if (fileBytes === undefined) {
      yield* file.handle.truncate(syncedBytes)
    }
    // Encoded only now: while the disk keeps failing, this would be wasted work on a growing list.
    const texts = pending.slice(0, count)
    const frame = LogFormat.frame(syncedBytes === 0 ? [LogFormat.header, ...texts] : texts)
    const length = (fileBytes ?? syncedBytes) + frame.length
    fileBytes = undefined
    yield* file.handle.writeAll(frame)
    yield* file.handle.sync
    syncedBytes = length
    fileBytes = length
    stored += count
    settle(end)
    yield* seal
  })

  const replaceBy = Effect.fnUntraced(function* (texts: ReadonlyArray<string>, end: number) {
    const next = yield* openFile(`${path}.new`)
    const whole = LogFormat.file([LogFormat.header, ...texts])
    yield* Effect.gen(function* () {
      yield* next.handle.truncate(0)
      yield* next.handle.writeAll(whole)
      yield* next.handle.sync
      yield* fileSystem.rename(`${path}.new`, path)
    }).pipe(Effect.onError(() => next.close))
    const { close } = file
    file = next
    syncedBytes = whole.length - LogFormat.seal.length
    fileBytes = whole.length
    isListed = false
    stored = texts.length
    settle(end)
    yield* close
  })

  const commits: GroupCommit.GroupCommit<Request, void, StorageError> = yield* GroupCommit.make({
    run: Effect.fnUntraced(function* (batch: ReadonlyArray<Request>) {
      const replacement = batch.findLast(({ texts }) => texts !== undefined)
      if (replacement?.texts !== undefined) {
        yield* replaceBy(replacement.texts, replacement.end)
      }
      yield* write(batch.at(-1)!.end)
      return batch.map(() => undefined)
    }, orStorageError)
  })

  const log: StorageLog<A> = {
    append: (value) => void pending.push(encode(value)),
    sync: Effect.suspend(() =>
      pending.length === 0 && isListed ? Effect.void : commits.submit({ end: firstPending + pending.length })
    ),
    replace: (values) =>
      // Submitted with the call: records appended after it are not part of the replacement.
      commits.submitUnsafe({ texts: Array.from(values, encode), end: firstPending + pending.length }),
    get length() {
      return stored + pending.length
    }
  }
  return { recovered, log }
})

const contentsOf = (path: string, bytes: Uint8Array): Effect.Effect<LogFormat.Contents, StorageError> =>
  Result.match(LogFormat.read(bytes), {
    onSuccess: (contents) => {
      const problem = contents.format && refusal(LogFormat.format, contents.format)
      return problem === undefined
        ? Effect.succeed(contents)
        : Effect.fail(new StorageError({ text: `${path}: ${problem}` }))
    },
    onFailure: ({ byte, record }) =>
      Effect.fail(
        new StorageError({
          text: `${path} is damaged: record ${record}, at byte ${byte}, is bad, and it is no torn write`
        })
      )
  })

const decode = <A>(
  path: string,
  schema: Schema.Codec<A, Schema.Json>,
  records: ReadonlyArray<Schema.Json>
): Effect.Effect<ReadonlyArray<A>, StorageError> => {
  const decodeRecord = Schema.decodeUnknownResult(schema)
  const decoded = records.map((json, index) =>
    Result.mapError(decodeRecord(json), (error) => {
      const text = `${path}: record ${index + 1} is none of this node's: ${explain(error)}`
      return new StorageError({ text })
    })
  )
  return Effect.fromResult(Result.all(decoded))
}

/** A request to store all appended records up to `end`, or `texts` in their place. */
interface Request {
  readonly end: number
  readonly texts?: ReadonlyArray<string>
}
