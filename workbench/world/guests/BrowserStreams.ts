/** The parts of Node's streams that nodes use, for a browser. */
import { splitLines } from "./Guest.ts"
import type { Lacks } from "./Lacks.ts"

type Listener = (...args: Array<any>) => void

/** A readable stream, or an interface of `readline`. `readable` is the object that a program sees. */
export interface Source {
  readonly readable: AsyncIterable<unknown> & {
    on(event: string, listener: Listener): unknown
    setEncoding(encoding: string): unknown
  }
  readonly push: (text: string) => void
  readonly isDestroyed: () => boolean
}

export const make = (lacks: Lacks) => {
  /** A chunk of a stream without an encoding. It has none of the methods of a string. */
  class Buffer extends Uint8Array {
    override toString(encoding = "utf8", start?: number, end?: number): string {
      return isUtf8(encoding) ? decoder.decode(this.subarray(start, end)) : lacks.refuse(`The encoding ${encoding}`)
    }
  }
  // A Buffer also searches for strings.
  for (const name of ["includes", "indexOf", "lastIndexOf"]) {
    Object.assign(Buffer.prototype, { [name]: lacks.absent(`Buffer.${name}`) })
  }
  lacks.object("Buffer", Buffer.prototype, (key) => /^(compare|copy|equals|read|swap|write)/.test(key))

  /** A source of chunks with the event `data`, or of lines with the event `line`. */
  const source = (name: string, event: "data" | "line"): Source => {
    let listeners: ReadonlyArray<{ readonly listener: Listener; readonly isOnce: boolean }> = []
    /** Texts that nothing has read yet. */
    const waiting: Array<string> = []
    let isDestroyed = false
    let isText = event === "line"
    const flow = (): void => {
      while (waiting.length > 0 && listeners.length > 0) {
        // As in Node, chunks that have waited are read together.
        const text = event === "data" ? waiting.splice(0).join("") : waiting.shift()!
        const chunk = isText ? text : new Buffer(encoder.encode(text))
        const called = listeners
        listeners = listeners.filter(({ isOnce }) => !isOnce)
        called.forEach(({ listener }) => listener(chunk))
      }
    }
    const listen = (isOnce: boolean) => (wanted: string, listener: Listener) => {
      if (wanted === "readable") {
        lacks.refuse(`The event readable of ${name}`)
      }
      listeners = wanted === event ? [...listeners, { listener, isOnce }] : listeners
      flow()
      return readable
    }
    const readable: Source["readable"] = lacks.object(name, {
      on: listen(false),
      once: listen(true),
      addListener: listen(false),
      destroy: () => void (isDestroyed = true),
      isTTY: false,
      resume: () => readable,
      setEncoding: (encoding = "utf8") => {
        isText = isUtf8(encoding) || lacks.refuse(`The encoding ${encoding}`)
        return readable
      },
      async *[Symbol.asyncIterator]() {
        try {
          for (;;) {
            yield new Promise((resolve) => listen(true)(event, resolve))
          }
        } finally {
          // Leaving a loop destroys a stream, but not an interface of `readline`.
          isDestroyed ||= event === "data"
        }
      }
    })
    const push = (text: string): void => {
      if (!isDestroyed) {
        waiting.push(text)
        flow()
      }
    }
    return { readable, push, isDestroyed: () => isDestroyed }
  }

  return {
    stdin: source("process.stdin", "data"),
    /** The interface of `readline` that has the lines of a stream. */
    linesOf: (input: Source["readable"]): Source["readable"] => {
      const lines = source("readline.Interface", "line")
      input.setEncoding("utf8")
      input.on("data", splitLines(lines.push))
      return lines.readable
    },
    /** A constructor of a stream that passes on the texts that are written to it. */
    PassThrough: function PassThrough() {
      const { push, readable } = source("stream.PassThrough", "data")
      return Object.assign(readable, { write: (chunk: unknown) => push(textOf(chunk)) })
    },
    /** A stream that passes its chunks to `print`. `nextTick` calls a listener later. */
    writable: (name: string, print: (text: string) => void, nextTick: (listener: Listener) => void) => {
      const stream: object = lacks.object(name, {
        write: (chunk: unknown, ...options: ReadonlyArray<unknown>) => {
          print(textOf(chunk))
          const done = options.at(-1)
          void (typeof done === "function" && nextTick(done as Listener))
          return true
        },
        // This stream has no errors, and is never full.
        on: () => stream,
        once: () => stream,
        isTTY: false
      })
      return stream
    }
  }
}

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()]

const isUtf8 = (encoding: string): boolean => /^utf-?8$/i.test(encoding)

const textOf = (chunk: unknown): string => {
  if (typeof chunk !== "string" && !(chunk instanceof Uint8Array)) {
    throw new TypeError(`The "chunk" argument must be a string or bytes. Received type ${typeof chunk}`)
  }
  return typeof chunk === "string" ? chunk : decoder.decode(chunk)
}
