/** Measures the work of a run, and counts how often its nodes reach each limit. */
import { makeLimits, type NodeLimits, type Sizes } from "../../../src/services/shared/NodeLimits.ts"

export class Meter {
  /** What went wrong during the run, such as a node that ended. */
  readonly problems: Array<string> = []
  readonly reached = new Map<string, number>()
  /** The limits for the nodes. */
  readonly limits: NodeLimits

  /** The characters that clients have sent and received, and those that servers have sent to each other. */
  useful = 0
  sent = 0
  /** The number of messages between servers. */
  messages = 0
  /** The most characters that have waited for the stdout of a node. */
  waiting = 0
  /** The length of the longest line of each kind. A `write` is a line of a journal. */
  readonly longest = { request: 0, reply: 0, message: 0, write: 0 }

  constructor(sizes: Sizes) {
    const limits = makeLimits(sizes, (limit) => this.reached.set(limit, (this.reached.get(limit) ?? 0) + 1))
    this.limits = {
      ...limits,
      markIfReached: (limit, amount) => {
        this.waiting = limit === "outputCharacters" ? Math.max(this.waiting, amount) : this.waiting
        return limits.markIfReached(limit, amount)
      }
    }
  }

  countOfClient(kind: "request" | "reply", line: string): void {
    this.useful += line.length
    this.longest[kind] = Math.max(this.longest[kind], line.length)
  }

  countOfServer(line: string): void {
    this.messages += 1
    this.sent += line.length
    this.longest.message = Math.max(this.longest.message, line.length)
  }

  countWrite(bytes: Uint8Array): void {
    for (let start = 0; start < bytes.length;) {
      const end = bytes.indexOf(newline, start) + 1 || bytes.length
      this.longest.write = Math.max(this.longest.write, end - start)
      start = end
    }
  }
}

const newline = 10
