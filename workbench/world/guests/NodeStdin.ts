/** The stdin of a guest in JavaScript: a stream of Node, whose chunks are those of a pipe. */
import { Buffer } from "node:buffer"
import { Readable } from "node:stream"
import { type EventLoop, Unsupported } from "./EventLoop.ts"

export interface Stdin {
  readonly stream: Readable
  /** See `Guest.deliver`. */
  readonly write: (lines: string, isNewlineApart?: boolean) => void
  /** Whether a listener or a loop takes each chunk as it arrives. */
  readonly isRead: () => boolean
}

export const make = (loop: EventLoop): Stdin => {
  const stream = new Readable({ read() {} })
  let isIterated = false
  stream[Symbol.asyncIterator] = () => {
    isIterated = true
    return stream.iterator()
  }

  /** `read` joins all chunks that wait, so a newline is held back until the text before it has been read. */
  let isNewlineHeld = false
  const releaseNewline = (): void => {
    if (isNewlineHeld) {
      isNewlineHeld = false
      stream.push(Buffer.from("\n"))
    }
  }
  const releaseIfRead = (): void => (stream.readableLength === 0 ? releaseNewline() : undefined)
  stream.read = (size) => {
    const chunk: unknown = Readable.prototype.read.call(stream, size)
    releaseIfRead()
    return chunk
  }

  // An error ends a loop over stdin, which closes the stream. A program that catches the error gets no more input.
  let wasNewlineApart = false
  stream.once("close", () => {
    if (wasNewlineApart) {
      loop.endWithoutWork(new Unsupported("closed its stdin", "it has to read messages there until the test is over"))
    }
  })

  return {
    stream,
    write: (lines, isNewlineApart = false) => {
      releaseNewline()
      const bytes = Buffer.from(isNewlineApart ? lines.slice(0, -1) : lines)
      for (let at = 0; at < bytes.length; at += pipeBytes) {
        stream.push(bytes.subarray(at, at + pipeBytes))
      }
      isNewlineHeld = wasNewlineApart = isNewlineApart
      releaseIfRead()
    },
    isRead: () => isIterated || stream.readableFlowing === true
  }
}

/** The capacity of a pipe on Linux. Longer input arrives in several chunks. */
const pipeBytes = 65_536
