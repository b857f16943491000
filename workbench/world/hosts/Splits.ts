/**
 * Splits a few messages into two chunks of a node's stdin, at the two places where Maelstrom does. It writes through a
 * buffer of {@link bufferBytes}, and it flushes before it writes the newline.
 */
import type { Message } from "../../../src/protocol/Message.ts"
import { isClient } from "../../record/isClient.ts"

/** Chooses the messages that are split during one start of a node. */
export interface Splits {
  /**
   * The line of a message, in parts. A host lets the node read between two parts, see {@link append}. The last part of
   * a split message is empty, so the next message begins a chunk of its own.
   */
  partsOf(message: Message): ReadonlyArray<string>
  /** Reports a message that the node has sent. */
  noteSent(message: Message): void
  /** The time since the latest split. Infinite before the first. */
  sinceNanos(): number
}

/** Adds the id of each split message to `ids`. */
export const make = (nowNanos: () => number, ids: Array<number>): Splits => {
  const left = { long: maxSplits, newlines: maxSplits }
  /** The types of the replies to clients that no split request has followed yet. */
  const replied = new Set<unknown>()
  let latestNanos = Number.NEGATIVE_INFINITY
  const sinceNanos = (): number => nowNanos() - latestNanos

  /** A newline comes separately only after the node has answered a whole request of that type, so the node reads. */
  const firstLengthOf = ({ body, src }: Message, text: string): number | undefined => {
    // Java's encoder ends a buffer between two characters.
    const buffered = left.long > 0 ? encoder.encodeInto(text, buffer).read : text.length
    if (buffered < text.length) {
      left.long -= 1
      return buffered
    }
    if (left.newlines > 0 && isClient(src) && replied.delete(`${body.type}_ok`)) {
      left.newlines -= 1
      return text.length
    }
    return undefined
  }

  return {
    partsOf: (message) => {
      const text = JSON.stringify(message)
      const length = sinceNanos() > spacingNanos ? firstLengthOf(message, text) : undefined
      if (length === undefined) {
        return [`${text}\n`]
      }
      latestNanos = nowNanos()
      ids.push(message.id!)
      return [text.slice(0, length), `${text.slice(length)}\n`, ""]
    },
    noteSent: ({ body, dest }) => void (left.newlines > 0 && isClient(dest) && replied.add(body.type)),
    sinceNanos
  }
}

/** Adds the parts of a message to the chunks that a node has yet to read. The first part continues the last chunk. */
export const append = (chunks: Array<string>, [first, ...others]: ReadonlyArray<string>): void =>
  void chunks.push((chunks.pop() ?? "") + first, ...others)

/** The size of the buffer in Java's `OutputStreamWriter`. */
const bufferBytes = 8192

/** The number of splits at each of the two places. A busy process may read both chunks at once, so one is too few. */
const maxSplits = 8

/** The minimum time between two splits, so that their delays do not add up in a process. */
const spacingNanos = 20e6

const encoder = new TextEncoder()
const buffer = new Uint8Array(bufferBytes)
