/**
 * Carries messages as lines of JSON on stdin and stdout. `Transport.layerStdio` describes the behaviour.
 *
 * Most requests arrive alone, and their reply is ready at once. Waking a fiber that reads and a fiber that writes would
 * be a third of their cost. So input is handled in the listener of stdin, and its replies are written before that
 * listener returns. Stdin pauses, and a fiber takes over, only when something has to wait.
 */
import { Cause, Effect, Exit, type Scope } from "effect"
import * as Line from "../../protocol/Line.ts"
import type { Message } from "../../protocol/Message.ts"
import { excerpt, explain } from "../../protocol/Text.ts"
import type { Connection } from "./Connection.ts"
import * as Output from "./Output.ts"
import type { Pipes } from "./Pipes.ts"

/** Connects to stdin and stdout until the scope closes. */
export const make = Effect.fnUntraced(function* (pipes: Pipes): Effect.fn.Return<Connection, never, Scope.Scope> {
  const output = yield* Output.make(pipes)
  return {
    run: (onMessage) =>
      readLines(pipes, (lines) =>
        // This waits for room before it handles the lines, not after, so the end of stdin is noticed even without room.
        output.hasRoom()
          ? output.batch(() => receive(lines, onMessage, output))
          : Effect.andThen(output.awaitRoom, () => receive(lines, onMessage, output))
      ).pipe(
        Effect.catch((error) => Effect.logError("stdin cannot be read", error.message).pipe(Output.ofTransport)),
        Effect.raceFirst(output.awaitClosed)
      ),
    send: output.offer,
    sendUnsafe: output.offerUnsafe
  }
})

/** Passes on the lines that each chunk of input completes. The last line needs no newline. */
const readLines = Effect.fnUntraced(function* <R>(
  pipes: Pipes,
  onLines: (lines: ReadonlyArray<Line.Line>) => Effect.Effect<void, never, R>
): Effect.fn.Return<void, Error, R> {
  // Mutable, because the pipes may deliver a chunk outside of a fiber.
  let unfinished: Line.Line = ""
  let isFirstChunk = true
  let rest: Effect.Effect<void, never, R> = Effect.void
  const onText = (text: string): boolean => {
    const lines: Array<Line.Line> = (isFirstChunk ? text.replace(byteOrderMark, "") : text).split("\n")
    isFirstChunk = false
    lines[0] = Line.append(unfinished, lines[0] as string)
    unfinished = lines.pop()!
    rest = lines.length === 0 ? Effect.void : onLines(lines)
    return rest === Effect.void
  }
  while (yield* pipes.read(onText)) {
    yield* rest
  }
  yield* unfinished === "" ? Effect.void : onLines([unfinished])
})

/** Some editors and shells on Windows begin a text with this character. */
const byteOrderMark = /^\uFEFF/

/**
 * Passes the messages in one chunk of input to `onMessage`, and logs the lines that are not messages. It works
 * synchronously until a line needs an effect, and then returns that effect together with the remaining work.
 */
const receive = <R>(
  lines: ReadonlyArray<Line.Line>,
  onMessage: (message: Message) => Effect.Effect<void, never, R>,
  output: Output.Output
): Effect.Effect<void, never, R> => {
  let dropped = 0
  const handle = (line: Line.Line): Effect.Effect<void, never, R> => {
    const message = Line.decode(line)
    if (Exit.isSuccess(message)) {
      return onMessage(message.value)
    }
    return ++dropped <= maxLogged ? logDropped(line, message.cause) : Effect.void
  }
  const from = (first: number): Effect.Effect<void, never, R> => {
    for (let at = first; at < lines.length; at++) {
      const line = lines[at]!
      const rest = output.isOverfull() ? Effect.andThen(output.awaitRoom, () => handle(line)) : handle(line)
      if (rest !== Effect.void) {
        return Effect.andThen(rest, () => from(at + 1))
      }
    }
    return dropped > maxLogged ? logFurther(dropped - maxLogged) : Effect.void
  }
  return from(0)
}

/** The maximum number of bad lines that are logged per chunk of input. Further bad lines are only counted. */
const maxLogged = 100

const logDropped = (line: Line.Line, cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  Effect.logWarning("Dropped a line that is not a message", {
    reason: explain(Cause.squash(cause)),
    line: excerpt(typeof line === "string" ? line : line.text)
  }).pipe(Output.ofTransport)

const logFurther = (count: number): Effect.Effect<void> =>
  Effect.logWarning(`Dropped ${count} more lines that are not messages`).pipe(Output.ofTransport)
