/** Stdin and stdout, as `StdioTransport` uses them. */
import { type Effect, type Sink, type Stdio, Stream } from "effect"

export interface Pipes {
  /** Calls `onText` for each chunk of stdin, and reads on once the returned effect has run. Completes at the end. */
  read<R>(onText: (text: string) => Effect.Effect<void, never, R>): Effect.Effect<void, Error, R>
  readonly stdout: Sink.Sink<void, string, never, Error>
  readonly shortcut?: Shortcut
}

/** A way to stdout that needs no fiber. It may be used only while the sink waits for input. */
export interface Shortcut {
  /** Accepts a line, and writes it soon. Returns false if the line must go through the sink. */
  offerUnsafe(line: string): boolean
  /** Writes the accepted lines now. A refusal does that too, so the sink never overtakes them. */
  flushUnsafe(): void
}

/** The approximate size of a write, in characters: the capacity of a pipe. Larger writes cost more memory than time. */
export const writeSize: number = 1 << 16

/** The pipes of any `Stdio`. */
export const fromStdio = (stdio: Stdio.Stdio): Pipes => ({
  read: (onText) => Stream.runForEach(Stream.decodeText(stdio.stdin), onText),
  stdout: stdio.stdout({ endOnDone: true })
})
