/**
 * Tells the author of a failed node that it may take each chunk of its stdin for whole messages. A node that reads
 * correctly can fail right after a split too, so the advice needs evidence: a complaint of the node's parser.
 */
import type { Splits } from "./Splits.ts"

export interface SplitAdvice {
  /** Reports a line of the node's log. */
  noteLogged(line: string): void
  /** Adds the advice to the text about the node's failure, if the complaint and the failure closely follow a split. */
  explain(failure: string): string
}

export const make = (splits: Splits): SplitAdvice => {
  let hasComplained = false
  const isRightAfter = (): boolean => splits.sinceNanos() < rightAfterNanos
  return {
    noteLogged: (line) => void (hasComplained ||= isRightAfter() && complaints.some((each) => each.test(line))),
    explain: (failure) => (hasComplained && isRightAfter() ? `${failure}. ${advice}` : failure)
  }
}

/** The time in which a process ends after an error and its end is noticed, even on a busy machine. */
const rightAfterNanos = 2e9

/** How parsers of JSON complain of an empty or unfinished text. */
const complaints: ReadonlyArray<RegExp> = [
  // JavaScript in V8, Firefox and WebKit.
  /(Unterminated|Expected|No number|Exponent part|Bad Unicode) .* in JSON at position/,
  /JSON\.parse: (.*end of data|unterminated)/,
  /JSON Parse error: (Unterminated|Expected)/,
  // JavaScript, Go and Ruby.
  /unexpected (end of (JSON )?input|EOF|token at '\s*')/i,
  // Python.
  /(Expecting .*|Unterminated string starting at): line \d/,
  // Rust and Java.
  /EOF while parsing|end-of-input/
]

const advice =
  "Just before, a message reached its stdin in two chunks, as can happen under Maelstrom. " +
  "If the node takes each chunk for whole messages, keep the text after a chunk's last newline for the next chunk"
