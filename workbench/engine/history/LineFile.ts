/**
 * Reads and writes files of lines in pieces, since the whole text can exceed the maximum string length.
 *
 * Most bytes of long histories are lists that repeat and extend earlier ones. These are compressed and parsed without
 * looking at their elements again.
 */
import { Effect, FileSystem, Result, Stream } from "effect"
import { createReadStream } from "node:fs"
import * as Zlib from "node:zlib"
import type { GrowingList, Prefix } from "../collections/GrowingList.ts"

/** Writes a line for each item and replaces an existing file. It is compressed if its name ends in `.zst` or `.gz`. */
export const write = Effect.fn("LineFile.write")(function* <A>(
  file: string,
  items: Iterable<A>,
  line: (item: A) => Pieces
) {
  const fileSystem = yield* FileSystem.FileSystem
  const handle = yield* fileSystem.open(file, { flag: "w" })
  const texts = piecesOf(items, line)
  const parts = file.endsWith(compressed)
    ? joined(compress(texts))
    : file.endsWith(".gz")
      ? [Zlib.gzipSync(Buffer.concat([...encoded(texts)]))]
      : encoded(texts)
  for (const bytes of parts) {
    yield* handle.writeAll(bytes)
  }
}, Effect.scoped)

/** The file name extension for zstd. */
export const compressed = ".zst"

/**
 * The decompressed content of a file, in pieces. If the file does not exist, its compressed form is read, which
 * `RunFolder.ts` may have written instead.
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

function* piecesOf<A>(items: Iterable<A>, line: (item: A) => Pieces): Generator<string | Prefix> {
  for (const item of items) {
    yield* line(item)
    yield "\n"
  }
}

function* encoded(texts: Iterable<string | Prefix>): Generator<Uint8Array> {
  const encoder = new TextEncoder()
  let text = ""
  for (const piece of texts) {
    text += String(piece)
    if (text.length >= atOnce) {
      yield encoder.encode(text)
      text = ""
    }
  }
  yield encoder.encode(text)
}

function* joined(parts: Iterable<Uint8Array>): Generator<Uint8Array> {
  let next: Array<Uint8Array> = []
  let length = 0
  for (const part of parts) {
    next.push(part)
    length += part.length
    if (length >= atOnce) {
      yield Buffer.concat(next)
      next = []
      length = 0
    }
  }
  yield Buffer.concat(next)
}

/** The number of bytes to decode at a time. */
const pieceBytes = 2 ** 18

const newline = 0x0a

/** A line as text, or the bytes of a long line, see {@link LongLines}. */
export type Line = string | Buffer

/** Assembles lines from pieces. */
export class Lines {
  readonly #decoder = new TextDecoder()
  /** The bytes since the last newline. */
  #begun: Array<Uint8Array> = []

  /** The lines that end in the next piece. */
  next(piece: Uint8Array): ReadonlyArray<Line> {
    const end = piece.lastIndexOf(newline)
    if (end === -1) {
      this.#begun.push(piece)
      return []
    }
    const bytes = Buffer.concat([...this.#begun, piece.subarray(0, end)])
    this.#begun = [piece.subarray(end + 1)]
    return this.#split(bytes)
  }

  /** The rest after the last newline. */
  last(): Line {
    return this.#split(Buffer.concat(this.#begun))[0]!
  }

  /** Most lines are short, so many are decoded at a time. */
  #split(bytes: Buffer): ReadonlyArray<Line> {
    const lines: Array<Line> = []
    let start = 0
    while (bytes.length - start > long) {
      const last = bytes.lastIndexOf(newline, start + long)
      const next = last < start ? bytes.indexOf(newline, start) : last
      const end = next === -1 ? bytes.length : next
      const part = bytes.subarray(start, end)
      lines.push(...(last < start ? [part] : this.#decoder.decode(part).split("\n")))
      start = end + 1
    }
    return start > bytes.length ? lines : [...lines, ...this.#decoder.decode(bytes.subarray(start)).split("\n")]
  }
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
 * Reads long lines of JSON that mostly consist of a list. If the list begins like the last one from the same source,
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

/** The rest of a list after a text of some elements. Undefined if the list begins differently. */
const behind = (list: Buffer, text: Buffer): Buffer | undefined => {
  const next = list.toString("latin1", text.length, text.length + 1)
  if ((next !== "," && next !== "]") || list.compare(text, 0, text.length, 0, text.length) !== 0) {
    return undefined
  }
  return list.subarray(text.length + (next === "," ? 1 : 0))
}

/** A text in pieces. Lists are separate pieces, without their brackets. */
export type Pieces = ReadonlyArray<string | Prefix>

/**
 * Compresses text with repeated lists in the format of zstd (RFC 8878).
 *
 * It is told what repeats and searches for nothing, so it costs almost no time. Everything else is stored uncompressed.
 * With zstd from `node:zlib` instead, a run of 3e with `--rate 2000` took 1.6 times the CPU time and 12% more memory,
 * for files of a quarter of the size.
 */
export function* compress(texts: Iterable<string | Prefix>): Generator<Uint8Array> {
  const encoder = new TextEncoder()
  /** The last position of each list, in bytes from the beginning, and its length in bytes. */
  const places = new Map<GrowingList, { readonly position: number; readonly length: number }>()
  let position = 0
  let plain = ""

  const takePlain = () => {
    const bytes = encoder.encode(plain)
    plain = ""
    position += bytes.length
    return blocksOf(bytes)
  }

  yield Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3)
  for (const piece of texts) {
    if (typeof piece === "string") {
      plain += piece
      if (plain.length >= blockLength) {
        yield* takePlain()
      }
      continue
    }
    yield* takePlain()
    const last = places.get(piece.list)
    places.set(piece.list, { position, length: piece.textLength })
    const text = String(piece)
    let repeated = 0
    if (last !== undefined && position - last.position <= 2 ** windowLog) {
      const distance = position - last.position
      const common = Math.min(last.length, text.length)
      while (common - repeated >= shortestRepeat) {
        const length = Math.min(common - repeated, blockLength)
        yield repeat(distance, length)
        repeated += length
      }
    }
    position += repeated
    plain = text.slice(repeated)
  }
  yield* takePlain()
  yield header(Block.raw, 0, true)
}

/** The logarithm of the maximum distance of a repetition. `zstd -d` accepts up to 128 MiB by default. */
const windowLog = 27

/** The maximum size of a block's content. */
const blockLength = 2 ** 17

/** The minimum length of a repetition. From here on, the code of a length follows from its logarithm. */
const shortestRepeat = 131

const Block = { raw: 0, compressed: 2 } as const

const header = (type: number, size: number, isLast = false): Uint8Array => {
  const bits = (size << 3) | (type << 1) | (isLast ? 1 : 0)
  return Uint8Array.of(bits, bits >> 8, bits >> 16)
}

function* blocksOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let start = 0; start < bytes.length; start += blockLength) {
    const part = bytes.subarray(start, start + blockLength)
    yield header(Block.raw, part.length)
    yield part
  }
}

/**
 * A block that repeats `length` bytes from `distance` bytes back.
 *
 * It has no literals (0) and one sequence (1), with a table of a single code (01) for each of its three numbers:
 * literals (0), distance and length. The remaining bits follow as one number, from its last byte to its first. The
 * highest bit marks its beginning.
 */
const repeat = (distance: number, length: number): Uint8Array => {
  const lengthCode = Math.floor(Math.log2(length - 3))
  const content = [0, 1, 0b01_01_01_00, 0, Math.floor(Math.log2(distance + 3)), 36 + lengthCode]
  for (let rest = (distance + 2) * 2 ** lengthCode + (length - 3); rest >= 1; rest = Math.floor(rest / 256)) {
    content.push(rest % 256)
  }
  return Uint8Array.of(...header(Block.compressed, content.length), ...content)
}
