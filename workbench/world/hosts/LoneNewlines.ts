/**
 * Maelstrom writes a message, flushes, and then writes its newline. So a chunk of a node's stdin can hold only that
 * newline, which ends a node that takes each chunk for whole lines. Hosts provoke this with a few early requests.
 *
 * No message is split in another place, because Maelstrom passes a node that only skips empty lines.
 */
import type { Message } from "../../../src/protocol/Message.ts"
import { isClient } from "../../record/isClient.ts"

/** Chooses the requests for one start of a node, and tells whether their newlines explain its end. */
export interface LoneNewlines {
  /**
   * Whether a message gets its newline separately. Only a client's request does, and only if the node has answered
   * another of its type since the last such request. So the node has started, and its handler does not simply crash.
   */
  choose(message: Message): boolean
  /** Reports that the newline of the chosen request is being written. */
  noteWritten(): void
  noteSent(message: Message): void
  noteLogged(line: string): void
  /** Whether only one such newline has been written, and no time has passed since. */
  isAtFirstNewline(): boolean
  /**
   * Adds advice to the text about a node that has ended, if it ended right after such a newline and seems to have
   * parsed that newline. A node that reads its input correctly can crash at that moment too, so one of these must hold:
   *
   * - Its log complains about an empty text.
   * - It answered the request before the newline was written, so it does not wait for the end of a line.
   * - The host `suspects` it.
   */
  explain(ending: string, suspects?: boolean): string
}

export const make = (nowNanos: () => number): LoneNewlines => {
  /** The types of the replies to clients that no chosen request has followed yet. */
  const replied = new Set<unknown>()
  /** The chosen request, until its newline is written. */
  let chosen: Message | undefined
  let written = 0
  let writtenNanos = Number.NEGATIVE_INFINITY
  /** The number of requests that were answered before their newlines. After two, the node has survived a newline. */
  let earlyReplies = 0
  let hasLoggedEmptyInput = false

  const sinceNanos = (): number => nowNanos() - writtenNanos
  return {
    choose: (message) => {
      const isDue =
        written < maxNewlines && chosen === undefined && sinceNanos() > spacingNanos && isClient(message.src)
      if (!isDue || !replied.delete(`${message.body.type}_ok`)) {
        return false
      }
      chosen = message
      return true
    },
    noteWritten: () => {
      chosen = undefined
      written += 1
      writtenNanos = nowNanos()
    },
    noteSent: ({ body, dest }) => {
      if (written < maxNewlines && isClient(dest)) {
        replied.add(body.type)
        earlyReplies += dest === chosen?.src && body.in_reply_to === chosen.body.msg_id ? 1 : 0
      }
    },
    noteLogged: (line) => {
      hasLoggedEmptyInput ||= sinceNanos() < rightAfterNanos && emptyInput.test(line)
    },
    isAtFirstNewline: () => written === 1 && sinceNanos() === 0,
    explain: (ending, suspects = false) =>
      sinceNanos() < rightAfterNanos && (hasLoggedEmptyInput || earlyReplies === 1 || suspects)
        ? `${ending}. ${advice}`
        : ending
  }
}

/** The least time from such a newline to the next chosen request, so that their delays do not add up in a process. */
const spacingNanos = 20e6

/** A process on a busy machine may read a request only together with its newline, so there are several attempts. */
const maxNewlines = 8

/** The time in which a process ends after an error and its end is noticed, even on a busy machine. */
const rightAfterNanos = 2e9

/** How the parsers of JSON in JavaScript, Go, Python, Rust, Ruby and Java complain about an empty text. */
const emptyInput =
  /unexpected (end of (json input|input|data)|EOF|token at '\s*')|Expecting value: line|EOF while parsing|end-of-input/i

/** The advice has a condition, because a decoder of a stream also answers before the newline. */
const advice =
  "Just before, a chunk of its stdin held only a newline, as can happen under Maelstrom. " +
  "If the node takes each chunk for whole messages, read lines instead, as with readline"
