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
  /** The number of newlines that were written separately. */
  written(): number
  /** The time since the last of those newlines. Infinite before the first. */
  sinceNanos(): number
  /**
   * Adds advice to the text about a node that has ended, if it ended right after such a newline and may have parsed
   * that newline. Its log can show that, or its replies, or the host `suspects` it.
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
      const isChosen =
        written < maxNewlines &&
        chosen === undefined &&
        isClient(message.src) &&
        replied.delete(`${message.body.type}_ok`)
      chosen = isChosen ? message : chosen
      return isChosen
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
    written: () => written,
    sinceNanos,
    explain: (ending, suspects = false) =>
      sinceNanos() < rightAfterNanos && (suspects || earlyReplies === 1 || hasLoggedEmptyInput)
        ? `${ending}. ${advice}`
        : ending
  }
}

/** A process on a busy machine may read a request only together with its newline, so there are several attempts. */
const maxNewlines = 8

/** The time in which a process ends after an error and its end is noticed, even on a busy machine. */
const rightAfterNanos = 2e9

/** How the parsers of JSON in JavaScript, Go, Python, Rust, Ruby and Java complain about an empty text. */
const emptyInput =
  /unexpected (end of (json input|input|data)|EOF|token at '\s*')|Expecting value: line|EOF while parsing|end-of-input/i

const advice =
  "Just before, a chunk of its stdin held only a newline. Maelstrom writes newlines separately too, " +
  "so read lines, as with readline"
