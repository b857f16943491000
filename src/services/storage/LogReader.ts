/** Reads the file of a log in pieces, because Node refuses to read more than 2 GiB at once. */
import { Bytes, Effect, FileSystem, Option, type PlatformError, Result, type Schema, Stream } from "effect"
import { codeOf } from "./Files.ts"
import * as LogFormat from "./LogFormat.ts"
import { StorageError } from "./StorageError.ts"
import * as StoredFormat from "./StoredFormat.ts"

/** The content of a file. */
export interface Contents {
  /** The format in the header, if the file has one. */
  readonly format: StoredFormat.StoredFormat | undefined
  readonly records: ReadonlyArray<Schema.Json>
  /** The number of bytes in the intact frames at the start of the file. */
  readonly goodBytes: number
  /** The last intact frame, unless it is a seal, the empty frame that marks the last write as synced. */
  readonly unsealed: Uint8Array | undefined
  /** The bytes after the intact frames, which are a torn write. */
  readonly torn: Uint8Array
  /** The intact frames of a file in an older format, from its first record on. They are needed for its upgrade. */
  readonly olderFrames: ReadonlyArray<Uint8Array>
}

/**
 * Reads a file, or only its first frames if they have `enoughBytes`. Fails if it is damaged other than by a torn write,
 * or has a format that this release does not know.
 */
export const read = Effect.fnUntraced(function* (
  path: string,
  enoughBytes = Infinity
): Effect.fn.Return<Contents, StorageError | PlatformError.PlatformError, FileSystem.FileSystem> {
  const decoder = makeDecoder(enoughBytes)
  const pieces = (yield* FileSystem.FileSystem).stream(path, { chunkSize: pieceBytes })
  yield* Stream.runForEachWhile(pieces, (piece) => Effect.sync(() => decoder.add(piece)))
  const contents = yield* Effect.fromResult(Result.mapError(decoder.end(), (damage) => damaged(path, damage)))
  const problem = contents.format && StoredFormat.refusal(LogFormat.format, contents.format)
  return problem === undefined ? contents : yield* new StorageError({ text: `${path}: ${problem}` })
})

/** Like {@link read}, but None for a file that is no intact log, such as a program's `debug.log`, or a folder. */
export const readIfLog = (
  path: string,
  enoughBytes: number
): Effect.Effect<Option.Option<Contents>, PlatformError.PlatformError, FileSystem.FileSystem> =>
  Effect.asSome(read(path, enoughBytes)).pipe(
    Effect.catch((error) =>
      error._tag === "StorageError" || error.reason._tag === "NotFound" || codeOf(error.reason.cause) === "EISDIR"
        ? Effect.succeedNone
        : Effect.fail(error)
    )
  )

const pieceBytes = 2 ** 20

/** Decodes a file from pieces that may end anywhere. */
export interface Decoder {
  /** Takes the next piece. Returns false once the file is certainly damaged, or enough of it has been read. */
  add(piece: Uint8Array): boolean
  end(): Result.Result<Contents, Damage>
}

/** Where a file is damaged: the number of the first bad record, from 1, and its offset. */
export interface Damage {
  readonly record: number
  readonly byte: number
  /** The likely cause, if the damage is typical of an editor or of copying the file in text mode. */
  readonly cause: string | undefined
}

/** The state of a decoder is mutable, because a file can have millions of frames. Only one call of `read` sees it. */
export const makeDecoder = (enoughBytes = Infinity): Decoder => {
  const records: Array<Schema.Json> = []
  const olderFrames: Array<Uint8Array> = []
  let [length, goodBytes] = [0, 0]
  let format: Contents["format"]
  let unsealed: Contents["unsealed"]
  /** The bytes after the intact frames. */
  let rest: Array<Uint8Array> = []

  const isTooLong = () => length - goodBytes > LogFormat.maxFrameBytes
  const hasBegun = () => format !== undefined || records.length > 0

  const addFrame = (frame: LogFormat.Frame): void => {
    const header = hasBegun() ? Option.none() : StoredFormat.of(frame.records[0])
    format = Option.getOrElse(header, () => format)
    const added = Option.isSome(header) ? frame.records.slice(1) : frame.records
    added.forEach((record) => records.push(record))
  }

  const add = (piece: Uint8Array): boolean => {
    rest.push(piece)
    length += piece.length
    if (isTooLong() || !piece.includes(LogFormat.newline)) {
      return !isTooLong()
    }
    const bytes = Bytes.concat(rest)
    let end = 0
    for (let frame = LogFormat.frameFrom(bytes, 0); frame !== undefined; frame = LogFormat.frameFrom(bytes, end)) {
      addFrame(frame)
      unsealed = frame.records.length === 0 ? undefined : bytes.subarray(frame.start, frame.end)
      end = frame.end
    }
    if (hasBegun() && format?.version !== LogFormat.format.version) {
      olderFrames.push(bytes.subarray(0, end))
    }
    goodBytes += end
    if (goodBytes >= enoughBytes) {
      ;[length, rest] = [goodBytes, []]
      return false
    }
    rest = [bytes.subarray(end)]
    return !LogFormat.hasTooManyLines(bytes.subarray(end))
  }

  const end: Decoder["end"] = () => {
    const torn = isTooLong() ? rest[0]! : Bytes.concat(rest)
    return !isTooLong() && LogFormat.isTornWrite(torn)
      ? Result.succeed({ format, records, goodBytes, unsealed, torn, olderFrames })
      : Result.fail({ record: records.length + 1, byte: goodBytes, cause: LogFormat.causeOf(torn) })
  }
  return { add, end }
}

const damaged = (path: string, { byte, cause, record }: Damage): StorageError => {
  const problem = cause === undefined ? "is corrupt, and not from a torn write" : `is unreadable, because ${cause}`
  return new StorageError({ text: `${path} is damaged: record ${record}, at byte ${byte}, ${problem}` })
}
