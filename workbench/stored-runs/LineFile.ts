/**
 * Reads and writes files of lines in pieces, since the whole text can exceed the maximum string length.
 *
 * Most bytes of long histories are lists that repeat and extend earlier ones. The repeated elements are not parsed
 * again.
 */
import { Effect, FileSystem, identity, Result, Stream } from "effect"
import { isUtf8 } from "node:buffer"
import { createReadStream } from "node:fs"
import { Readable } from "node:stream"
import * as Zlib from "node:zlib"
import type { Prefix } from "../data/GrowingList.ts"

/** Writes a line for each item and replaces an existing file. It is compressed if its name ends in `.zst` or `.gz`. */
export const write = Effect.fn("LineFile.write")(function* <A>(
  file: string,
  items: Iterable<A>,
  line: (item: A) => string
) {
  const fileSystem = yield* FileSystem.FileSystem
  const handle = yield* fileSystem.open(file, { flag: "w" })
  const plain = encoded(items, line)
  const compressor = file.endsWith(compressed)
    ? Zlib.createZstdCompress(fastest)
    : file.endsWith(".gz") && Zlib.createGzip()
  if (compressor === false) {
    for (const bytes of plain) {
      yield* handle.writeAll(bytes)
    }
    return
  }
  const parts: AsyncIterable<Uint8Array> = Readable.from(plain).compose(compressor)
  yield* Stream.runForEach(Stream.orDie(Stream.fromAsyncIterable(parts, identity)), (bytes) => handle.writeAll(bytes))
}, Effect.scoped)

/** The file name extension for zstd. */
export const compressed = ".zst"

const fastest = { params: { [Zlib.constants.ZSTD_c_compressionLevel]: 1 } }

/**
 * The decompressed content of a file, in pieces. If the file does not exist, its compressed form is read, see
 * `RunFolder.ts`.
 */
export const read = (file: string): Stream.Stream<Uint8Array, Error, FileSystem.FileSystem> =>
  Effect.gen(function* () {
    const fileSystem = yield* FileSystem.FileSystem
    const other = `${file}${compressed}`
    const name = !(yield* fileSystem.exists(file)) && (yield* fileSystem.exists(other)) ? other : file
    const content = createReadStream(name, { highWaterMark: pieceBytes })
    const options = { chunkSize: pieceBytes }
    const bytes: AsyncIterable<Uint8Array> = name.endsWith(compressed)
      ? content.compose(Zlib.createZstdDecompress(options))
      : name.endsWith(".gz")
        ? content.compose(Zlib.createGunzip(options))
        : content
    return Stream.fromAsyncIterable(bytes, (error) => error as Error)
  }).pipe(Stream.unwrap)

/** The approximate number of bytes to write at once. V8 allocates chunks above 128 KiB separately, which is slower. */
const atOnce = 1 << 16

function* encoded<A>(items: Iterable<A>, line: (item: A) => string): Generator<Uint8Array> {
  const encoder = new TextEncoder()
  let text = ""
  for (const item of items) {
    text += `${line(item)}\n`
    if (text.length >= atOnce) {
      yield encoder.encode(text)
      text = ""
    }
  }
  yield encoder.encode(text)
}

/** The number of bytes to decode at a time. */
const pieceBytes = 2 ** 18

const newline = 0x0a

/** A line as text, or as bytes if it is long (see {@link LongLines}) or near bytes that are not UTF-8. */
type Line = string | Buffer

/** Whether a line is valid UTF-8. */
export const isText = (line: Line): boolean => typeof line === "string" || isUtf8(line)

/**
 * For each piece, the lines that end in it. The rest after the last newline is a line too. Fails as soon as an
 * unfinished line has more than `maxBytes`.
 */
export const lines = <E, R>(
  pieces: Stream.Stream<Uint8Array, E, R>,
  maxBytes: number,
  tooLong: () => E
): Stream.Stream<ReadonlyArray<Line>, E, R> =>
  Stream.suspend(() => {
    /** The bytes since the last newline. */
    let begun: Array<Uint8Array> = []
    return Stream.mapEffect(Stream.concat(pieces, Stream.succeed<Uint8Array>(Uint8Array.of(newline))), (piece) => {
      const end = piece.lastIndexOf(newline)
      const whole = end === -1 ? [] : split(Buffer.concat([...begun, piece.subarray(0, end)]))
      begun = end === -1 ? [...begun, piece] : [piece.subarray(end + 1)]
      return begun.reduce((sum, { length }) => sum + length, 0) > maxBytes
        ? Effect.failSync(tooLong)
        : Effect.succeed(whole)
    })
  })

/** Most lines are short, so many are decoded at a time. */
const split = (bytes: Buffer): ReadonlyArray<Line> => {
  const groups: Array<ReadonlyArray<Line>> = []
  const isValid = isUtf8(bytes)
  for (let start = 0; start <= bytes.length;) {
    const last = bytes.length - start > long ? bytes.lastIndexOf(newline, start + long) : bytes.length
    const isSingle = last < start || !isValid
    const next = isSingle ? bytes.indexOf(newline, start) : last
    const part = bytes.subarray(start, next === -1 ? bytes.length : next)
    groups.push(isSingle ? [part] : textOf(part).split("\n"))
    start += part.length + 1
  }
  return groups.flat()
}

/** The minimum number of bytes in a long line. */
const long = 2 ** 14

/**
 * Consumes a line of JSON, or returns an error. If `repeated` is given, its elements are missing at the start of the
 * line's list. Returns the whole list as a prefix of a growing list, if possible.
 */
export type Take<E> = (text: string, repeated?: Prefix) => Result.Result<Prefix | undefined, E>

/**
 * Identifies the source of a line's list, given the text before its first bracket and the end of the line. Undefined if
 * the line has no such list.
 */
export type SourceOf = (before: string, after: string) => string | undefined

/**
 * Reads long lines of JSON that mostly consist of a list. If the list begins like the last list from the same source,
 * the common part is compared as bytes, and only the rest is parsed.
 */
export class LongLines {
  readonly #sourceOf: SourceOf
  readonly #last = new Map<string, { readonly elements: Prefix; readonly text: Buffer }>()

  constructor(sourceOf: SourceOf) {
    this.#sourceOf = sourceOf
  }

  /** Passes a line to `take`, without the repeated part if possible. */
  read<E>(line: Line, take: Take<E>): Result.Result<unknown, E> {
    if (typeof line === "string") {
      return take(line)
    }
    const begin = line.subarray(0, edge).indexOf("[") + 1
    const before = line.subarray(0, begin)
    const list = line.subarray(begin)
    const source = this.#sourceOf(textOf(before), textOf(list.subarray(-edge)))
    const last = source === undefined ? undefined : this.#last.get(source)
    const rest = last && behind(list, last.text)
    if (last !== undefined && rest !== undefined) {
      const taken = take(textOf(before) + textOf(rest), last.elements)
      if (Result.isSuccess(taken)) {
        this.#remember(source, list, taken.success, last.elements.length)
        return taken
      }
    }
    const taken = take(textOf(line))
    this.#remember(source, list, Result.getOrUndefined(taken), 0)
    return taken
  }

  /** Remembers the text of a list. The first `known` elements are known to be at its beginning. */
  #remember(source: string | undefined, list: Buffer, elements: Prefix | undefined, known: number): void {
    if (source === undefined || elements === undefined) {
      return
    }
    const added = elements.textFrom(known)
    const end = elements.textLength
    // Lists that are formatted differently from ours are always parsed completely.
    if (list.toString("latin1", end - added.length, end) === added) {
      this.#last.delete(source)
      this.#last.set(source, { elements, text: list.subarray(0, end) })
    }
    if (this.#last.size > maxSources) {
      this.#last.delete(this.#last.keys().next().value!)
    }
  }
}

/** The maximum number of sources to remember. A client that gets no reply continues as a new source. */
const maxSources = 250

/** The number of bytes at either end of a line that identify its list. */
const edge = 400

const decoder = new TextDecoder()

const textOf = (bytes: Uint8Array): string => decoder.decode(bytes)

/** The rest of a list after the text of its first elements. Undefined if the list begins differently. */
const behind = (list: Buffer, text: Buffer): Buffer | undefined => {
  const next = list.toString("latin1", text.length, text.length + 1)
  if ((next !== "," && next !== "]") || list.compare(text, 0, text.length, 0, text.length) !== 0) {
    return undefined
  }
  return list.subarray(text.length + (next === "," ? 1 : 0))
}
