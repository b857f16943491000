/** Measures the work of a run, and counts how often its nodes reach each limit. */
import { makeLimits, type NodeLimits, type Sizes } from "../../../src/services/shared/NodeLimits.ts"
import { isClient } from "../../record/isClient.ts"
import type { JournalEntry } from "../../record/Journal.ts"

export class Meter {
  readonly reached = new Map<string, number>()
  readonly #limits: NodeLimits

  /** The characters that clients have sent and received, and those that servers have sent to each other. */
  useful = 0
  sent = 0
  /** The number of messages between servers. */
  messages = 0
  /** The most characters that have waited for the stdout of a node. */
  waiting = 0
  /**
   * The length of the longest line of each kind. A `write` is a line of a journal. `queued` is the most by which one
   * line has lengthened the queue for stdout, so it also counts a line that a crash has kept from being sent.
   */
  readonly longest = { request: 0, reply: 0, message: 0, write: 0, queued: 0 }

  constructor(sizes: Sizes) {
    this.#limits = makeLimits(sizes, (limit) => this.reached.set(limit, (this.reached.get(limit) ?? 0) + 1))
  }

  /** The limits for one process of a node. The process reports the length of its queue for stdout after each line. */
  limitsOfProcess(): NodeLimits {
    let previous = 0
    return {
      ...this.#limits,
      markIfReached: (limit, amount) => {
        if (limit === "outputCharacters") {
          this.waiting = Math.max(this.waiting, amount)
          this.longest.queued = Math.max(this.longest.queued, amount - previous)
          previous = amount
        }
        return this.#limits.markIfReached(limit, amount)
      }
    }
  }

  countMessage({ event, message: { dest, src }, size }: JournalEntry): void {
    if (event === "send") {
      const kind = isClient(src) ? "request" : isClient(dest) ? "reply" : "message"
      this[kind === "message" ? "sent" : "useful"] += size + envelope
      this.messages += kind === "message" ? 1 : 0
      this.longest[kind] = Math.max(this.longest[kind], size + envelope)
    }
  }

  countWrite(bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length;) {
      const end = bytes.indexOf(newline, start) + 1 || bytes.length
      this.longest.write = Math.max(this.longest.write, end - start)
      start = end
    }
  }
}

/** The characters of a line besides its body. */
const envelope = '{"src":"n0","dest":"n1","body":}'.length

const newline = 10
