/** Interprets the arguments of the calls of `node:fs` as Node does, including those that are left out or null. */
import { Buffer } from "node:buffer"
import * as RealFs from "node:fs"

const { O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = RealFs.constants

export type Content = string | NodeJS.ArrayBufferView
export type Encoding = BufferEncoding | "buffer" | null

export interface FileOptions extends RealFs.RmOptions {
  readonly encoding?: Encoding
  readonly buffer?: NodeJS.ArrayBufferView | ((size: number) => NodeJS.ArrayBufferView)
  readonly signal?: AbortSignal
  readonly flag?: string | null
  readonly flush?: boolean
  readonly withFileTypes?: boolean
}

interface Part extends RealFs.ReadOptions {
  readonly buffer?: NodeJS.ArrayBufferView
}

/** Converts flags such as `a+` to bits. */
export const flagsOf = (flags: string | number): number => {
  if (typeof flags === "number") {
    return flags
  }
  if (!/^(rs?\+?|sr\+?|(w|a)x?\+?|x(w|a)\+?|as\+?|sa\+?)$/.test(flags)) {
    RealFs.openSync("", flags)
  }
  const has = (letter: string, bits: number) => (flags.includes(letter) ? bits : 0)
  const access = flags.includes("+") ? O_RDWR : flags.includes("r") ? O_RDONLY : O_WRONLY
  const created = has("w", O_CREAT | O_TRUNC) | has("a", O_CREAT | O_APPEND)
  return access | created | has("x", O_EXCL) | has("s", O_SYNC)
}

export const optionsOf = (options: FileOptions | Encoding | undefined): FileOptions => {
  const given = typeof options === "string" ? { encoding: options } : (options ?? {})
  if (given.encoding && given.encoding !== "buffer" && !Buffer.isEncoding(given.encoding)) {
    RealFs.readFileSync("", given as { encoding: BufferEncoding })
  }
  return given
}

export const bytesOf = (data: Content, encoding?: Encoding): Uint8Array => {
  if (typeof data !== "string" && !ArrayBuffer.isView(data)) {
    RealFs.writeFileSync("", data as never)
  }
  return typeof data === "string"
    ? Buffer.from(data, (encoding ?? "utf8") as BufferEncoding)
    : new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
}

/** The `size` bytes that `readFile` fills: those of its option `buffer`, or new ones. */
export const bufferOf = ({ buffer = Buffer.alloc }: FileOptions, size: number): Buffer => {
  const view = bytesOf(typeof buffer === "function" ? buffer(size) : buffer)
  if (view.length < size) {
    const name = `options.buffer${typeof buffer === "function" ? "()" : ""}.byteLength`
    const message = `The property '${name}' is smaller than the file size of ${size} bytes. Received ${view.length}`
    throw Object.assign(new TypeError(message), { code: "ERR_INVALID_ARG_VALUE" })
  }
  return Buffer.from(view.buffer, view.byteOffset, size)
}

/** The range of a buffer to read or write, as an object or as separate arguments. */
export type PartArguments = [offset?: number | Part | null, length?: number, position?: number]

/** The arguments of a read after its descriptor. */
export type ReadArguments = [buffer?: NodeJS.ArrayBufferView | Part | null, ...PartArguments]

/** A write takes a null offset for empty options, and so ignores the length and the position. */
export const partToWrite = (...[offset, length, position]: PartArguments): Part =>
  typeof offset === "object" ? { ...offset } : { offset, length, position }

/** The part that `read` of a file handle fills. A null offset is 0, and a missing length is the rest of the buffer. */
export const partToRead = (...[buffer, offset, length, position]: ReadArguments): Part =>
  ArrayBuffer.isView(buffer) ? { ...partToWrite(offset ?? 0, length, position), buffer } : { ...buffer }

/** The part that `fs.read` fills. A null length is 0, and so is an undefined length that is a separate argument. */
export const partToReadWithCallback = (...args: ReadArguments): Part => {
  const part = partToRead(...args)
  return part.length === null || args.length > 2 ? { ...part, length: part.length ?? 0 } : part
}

/** The part that `fs.readSync` fills. Unlike `fs.read`, it takes a null offset for empty options. */
export const partToReadSync = (...args: ReadArguments): Part =>
  typeof args[1] === "object" ? partToReadWithCallback(args[0], args[1]) : partToReadWithCallback(...args)

export const partOf = (bytes: Uint8Array, { length, offset }: Part): Uint8Array => {
  const from = offset ?? 0
  if (from + (length ?? 0) > bytes.length) {
    const message = `The value of "length" is out of range. It must be <= ${bytes.length - from}. Received ${length}`
    throw Object.assign(new RangeError(message), { code: "ERR_OUT_OF_RANGE" })
  }
  return bytes.subarray(from, from + (length ?? bytes.length - from))
}

export const encodedAs = (bytes: Buffer, encoding: Encoding | undefined) =>
  encoding && encoding !== "buffer" ? bytes.toString(encoding) : bytes

/** Encodes the name of a file. Unlike a file's content, a name is a string by default. */
export const nameAs = (name: string, options: FileOptions | Encoding | undefined): string | Buffer =>
  encodedAs(Buffer.from(name), optionsOf(options).encoding ?? "utf8")
