/** Stdin and stdout, as `StdioTransport` uses them. A process, a `Stdio` and the fuzzer each implement them. */
import { type Cause, Effect, Pull, Queue, type Scope, type Stdio, Stream } from "effect"

export interface Pipes {
  /** Calls `onText` for each chunk of stdin while it returns true. Then returns true, or false at the end of stdin. */
  read(onText: (text: string) => boolean): Effect.Effect<boolean, Error>
  /** Returns true if stdout has taken the whole text. Otherwise the next write must wait for a call of `onDrain`. */
  write(text: string, onDrain: () => void): boolean
  /** Closes stdout after the last write. */
  end(): void
  /** Serves stdout until it has ended, and fails if it breaks. This is run once. */
  readonly serve: Effect.Effect<void, Error>
}

/** The pipes of any `Stdio`. A write has drained once the sink asks for the next one. */
export const fromStdio = Effect.fnUntraced(function* (stdio: Stdio.Stdio): Effect.fn.Return<Pipes, never, Scope.Scope> {
  const nextText = yield* Stream.toPull(Stream.rechunk(Stream.decodeText(stdio.stdin), 1))
  const writes = yield* Queue.unbounded<Write, Cause.Done>()
  // Mutable, because the sink reports the end of one write only by asking for the next one.
  let last: Write | undefined
  const nextWrite = Effect.suspend(() => {
    last?.onDrain()
    return Effect.map(Queue.take(writes), (write) => (last = write).text)
  })
  return {
    read: (onText) =>
      Effect.repeat(nextText, { while: ([text]) => onText(text) }).pipe(
        Effect.as(true),
        Pull.catchDone(() => Effect.succeed(false))
      ),
    write: (text, onDrain) => !Queue.offerUnsafe(writes, { text, onDrain }),
    end: () => void Queue.endUnsafe(writes),
    serve: Stream.run(Stream.fromEffectRepeat(nextWrite), stdio.stdout({ endOnDone: true }))
  }
})

type Write = { readonly text: string; readonly onDrain: () => void }
