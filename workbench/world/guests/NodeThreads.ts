/** Stops simulated time while Node's own threads work for a guest in JavaScript, since that work takes real time. */
import { Duplex, type Transform } from "node:stream"
import * as Zlib from "node:zlib"
import type { EventLoop } from "./EventLoop.ts"
import type { AnyFunction } from "./NodeFiles.ts"

export const make = (loop: EventLoop) => {
  /** Wraps a function that may take a callback. */
  const awaited =
    (work: AnyFunction) =>
    (...args: ReadonlyArray<unknown>): unknown => {
      const callback = args.at(-1)
      if (typeof callback !== "function") {
        return work(...args)
      }
      work(...args.slice(0, -1), (...results: ReadonlyArray<unknown>) => {
        release()
        callback(...results)
      })
      const release = loop.hold()
      return undefined
    }

  /** Wraps a function that returns a promise. */
  const awaitedPromise =
    (work: (...args: Array<any>) => Promise<unknown>): AnyFunction =>
    (...args) =>
      work(...args).finally(loop.hold())

  /** Changes a stream of zlib. */
  const awaitedStream = (stream: Transform): Transform => {
    const [push, transform] = [stream.push.bind(stream), stream._transform.bind(stream)]
    // A chunk must not wait for a slow reader, since the reader may wait for a timer.
    stream.push = (...args) => push(...args) || true
    stream._transform = (chunk, encoding, done) => {
      const { promise, resolve } = Promise.withResolvers<void>()
      void promise.then(() => stream.off("close", resolve)).then(loop.hold())
      // After an error, zlib closes the stream and does not call back.
      stream.once("close", resolve)
      transform(chunk, encoding, (error) => {
        resolve()
        done(error)
      })
    }
    return stream
  }

  /** Node's own class hides its stream of zlib, so its instances get the two ends of an awaited one. */
  const webStreamOf = (real: Function, direction: 0 | 1): Function =>
    new Proxy(real, {
      construct: (_, [format]: Array<string>, target) => {
        const stream: object = Reflect.construct(real, [format], target)
        const { readable, writable } = Duplex.toWeb(awaitedStream(formats[format!]![direction]()))
        return Object.defineProperties(stream, { readable: { value: readable }, writable: { value: writable } })
      }
    })

  return {
    awaited,
    awaitedPromise,
    awaitedStream,
    webStreams: {
      CompressionStream: webStreamOf(CompressionStream, 0),
      DecompressionStream: webStreamOf(DecompressionStream, 1)
    }
  }
}

/**
 * Node's own stream of a blob waits for a real `setImmediate` after each chunk. Many of Node's functions return blobs,
 * so this changes their class: while a guest is running, a blob's stream has one chunk, and needs only promises.
 */
export const hurryBlobs = (isGuest: () => boolean): void => {
  const prototype: Blob & { textStream?: () => ReadableStream<string> } = Blob.prototype
  const { bytes, stream, textStream } = prototype
  prototype.stream = function (this: Blob) {
    const start = async (controller: ReadableByteStreamController): Promise<void> => {
      if (this.size > 0) {
        controller.enqueue(await bytes.call(this))
      }
      controller.close()
    }
    return isGuest() ? new ReadableStream({ type: "bytes", start }) : stream.call(this)
  }
  // A guest gets this method only if its release of Node has it.
  if (textStream !== undefined) {
    prototype.textStream = function (this: Blob) {
      return isGuest() ? this.stream().pipeThrough(new TextDecoderStream()) : textStream.call(this)
    }
  }
}

const formats: Readonly<Record<string, readonly [compress: () => Transform, decompress: () => Transform]>> = {
  brotli: [Zlib.createBrotliCompress, Zlib.createBrotliDecompress],
  deflate: [Zlib.createDeflate, Zlib.createInflate],
  "deflate-raw": [Zlib.createDeflateRaw, Zlib.createInflateRaw],
  gzip: [Zlib.createGzip, Zlib.createGunzip]
}
