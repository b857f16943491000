/**
 * The file handle that `open` of `fs/promises` returns to a guest in JavaScript.
 *
 * As in Node, a handle counts the references to its descriptor, and closes the descriptor after the last reference is
 * released. So a late call cannot reach the next file that gets this descriptor.
 */
import { EventEmitter } from "node:events"
import * as RealFs from "node:fs"
import { createInterface, type Interface } from "node:readline"

export type Stream = RealFs.ReadStream | RealFs.WriteStream

type Call = (typeof methods)[keyof typeof methods] | "close"

/** The promise forms and the callback forms of a guest's file calls. */
interface Calls {
  readonly promised: Readonly<Record<Call, (fd: number, ...args: Array<unknown>) => Promise<any>>>
  readonly callbacks: object
}

export class FileHandle extends EventEmitter {
  fd: number
  readonly #calls: Calls
  readonly #streams: Array<Stream> = []
  /** Each pending call and each open stream holds a reference. So does the handle itself, until `close` is called. */
  #references = 1
  #closing: PromiseWithResolvers<void> | undefined

  constructor(fd: number, calls: Calls) {
    super()
    this.fd = fd
    this.#calls = calls
    for (const [method, call] of Object.entries(methods)) {
      Object.defineProperty(this, method, { value: (...args: Array<unknown>) => this.#perform(call, args) })
    }
  }

  /** Ends the handle's streams, and waits for those streams and for the pending calls. */
  close = (): Promise<void> => {
    if (this.fd < 0) {
      return Promise.resolve()
    }
    if (this.#closing === undefined) {
      this.#closing = Promise.withResolvers()
      this.#release()
      this.#streams.forEach((stream) => stream.close())
      this.emit("close")
    }
    return this.#closing.promise
  };
  [Symbol.asyncDispose] = this.close

  createReadStream = (options?: object): RealFs.ReadStream =>
    FileHandle.streamOf(this, options, RealFs.createReadStream)
  createWriteStream = (options?: object): RealFs.WriteStream =>
    FileHandle.streamOf(this, options, RealFs.createWriteStream)
  readLines = (options?: object): Interface =>
    createInterface({ input: this.createReadStream(options), crlfDelay: Infinity })

  /** Creates a stream on a handle. Closing the stream closes the handle, and closing the handle ends the stream. */
  static streamOf<A extends Stream>(
    handle: FileHandle,
    options: object | undefined,
    create: (path: string, options: object) => A
  ): A {
    const close = (_fd: number, done: (error?: unknown) => void): void => {
      handle.#release()
      handle.close().then(() => done(), done)
    }
    // The reference comes first, because a stream with an aborted signal closes during its creation.
    handle.#references += 1
    try {
      const stream = create("", { ...options, fd: handle.fd, fs: { ...handle.#calls.callbacks, close } })
      handle.#streams.push(stream)
      return stream
    } catch (error) {
      handle.#references -= 1
      throw error
    }
  }

  async #perform(call: Call, args: ReadonlyArray<unknown>): Promise<unknown> {
    if (this.fd < 0) {
      throw Object.assign(new Error("file closed"), { code: "EBADF", syscall: call })
    }
    this.#references += 1
    try {
      return await this.#calls.promised[call](this.fd, ...args)
    } finally {
      this.#release()
    }
  }

  #release(): void {
    this.#references -= 1
    if (this.#references === 0) {
      this.#calls.promised.close(this.fd).then(this.#closing!.resolve, this.#closing!.reject)
      this.fd = -1
    }
  }
}

/** Each method of a file handle, and the call that it makes with its descriptor. */
const methods = {
  appendFile: "writeFile",
  chmod: "fchmod",
  chown: "fchmod",
  datasync: "fdatasync",
  read: "read",
  readFile: "readFile",
  readv: "readv",
  stat: "fstat",
  sync: "fsync",
  truncate: "ftruncate",
  utimes: "futimes",
  write: "write",
  writeFile: "writeFile",
  writev: "writev"
} as const
