/** The stdin of a guest in JavaScript: a stream of Node, whose chunks are those of a pipe. */
import { Buffer } from "node:buffer"
import { Readable } from "node:stream"
import type { EventLoop } from "./EventLoop.ts"
import { pipeBytes } from "./Pipe.ts"

export interface Stdin {
  readonly stream: Readable
  /** Passes a chunk to the guest in an event of its own, or in several if the chunk is larger than a pipe. */
  readonly write: (chunk: string) => void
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
  // Leaving a loop over stdin destroys the stream too, even if the program catches the error that has ended the loop.
  loop.endWithoutInput(() => stream.destroyed)

  return {
    stream,
    write: (chunk) => {
      const bytes = Buffer.from(chunk)
      for (let at = 0; at < bytes.length; at += pipeBytes) {
        loop.run(() => stream.push(bytes.subarray(at, at + pipeBytes)))
      }
    },
    isRead: () => isIterated || stream.readableFlowing === true
  }
}
