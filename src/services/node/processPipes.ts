/**
 * The stdin and stdout of this process.
 *
 * Most requests arrive alone, and their reply is ready at once. Waking a fiber that reads and a fiber that writes would
 * be a third of their cost. So input is handled in the listener of stdin, and its replies are written before that
 * listener returns. The fibers take over only when something has to wait.
 */
import { finished } from "node:stream"
import * as NodeSink from "@effect/platform-node/NodeSink"
import { Cause, Effect, Queue, type Scope, Stream } from "effect"
import { type Pipes, type Shortcut, writeSize } from "../transport/Pipes.ts"

// An `import` of this module would also load `fs/promises`, which a node does not need.
const { writeSync } = process.getBuiltinModule("node:fs")

/** Opens the pipes. Closing the scope closes stdin, which would otherwise keep the process alive. */
export const processPipes: Effect.Effect<Pipes, never, Scope.Scope> = Effect.gen(function* () {
  yield* Effect.addFinalizer(() => Effect.sync(() => process.stdin.destroy()))
  // The sink reports a closed stdout. A line that was accepted before then must not cause an uncaught error.
  const { stdout } = process
  stdout.on("error", () => {})
  const batch = makeBatch(stdout)
  return {
    read: (onText) => read((text) => batch.during(() => onText(text))),
    stdout: NodeSink.fromWritable({ evaluate: () => stdout, onError: (error) => error as Error }),
    shortcut: batch
  }
})

/** Reads stdin. It pauses while this fiber runs the effect that remains of a chunk. */
const read = Effect.fnUntraced(function* <R>(onText: (text: string) => Effect.Effect<void, never, R>) {
  const { stdin } = process
  const remaining = yield* Queue.unbounded<Effect.Effect<void, never, R>, Error | Cause.Done>()
  const onData = (text: string): void => {
    const rest = onText(text)
    if (rest !== Effect.void) {
      stdin.pause()
      Queue.offerUnsafe(remaining, rest)
    }
  }
  finished(stdin, { writable: false }, (error) => Queue.failCauseUnsafe(remaining, Cause.fail(error ?? Cause.Done())))
  stdin.setEncoding("utf8").on("data", onData)
  yield* Effect.addFinalizer(() => Effect.sync(() => stdin.off("data", onData).pause()))
  yield* Stream.runForEach(Stream.fromQueue(remaining), (rest) => Effect.map(rest, () => stdin.resume()))
}, Effect.scoped)

/** Collects short lines while stdout is idle, and writes them together at the end of the event loop's turn. */
interface Batch extends Shortcut {
  /** Calls `handle`, and writes the lines that it has offered as soon as it returns. An exception becomes a defect. */
  during<R>(handle: () => Effect.Effect<void, never, R>): Effect.Effect<void, never, R>
}

const makeBatch = (stdout: Stdout): Batch => {
  // Mutable, because lines are offered outside of a fiber.
  let lines = ""
  let isFlushDue = false

  const flushUnsafe = (): void => {
    const text = lines
    lines = ""
    isFlushDue = false
    if (text !== "") {
      write(stdout, text)
    }
  }

  return {
    flushUnsafe,
    offerUnsafe: (line) => {
      if (lines.length + line.length > writeSize) {
        flushUnsafe()
      }
      if (line.length > writeSize || isBusy(stdout)) {
        flushUnsafe()
        return false
      }
      lines += line
      if (!isFlushDue) {
        isFlushDue = true
        setImmediate(flushUnsafe)
      }
      return true
    },
    during: (handle) => {
      isFlushDue = true
      try {
        return handle()
      } catch (defect) {
        return Effect.die(defect)
      } finally {
        flushUnsafe()
      }
    }
  }
}

type Stdout = typeof process.stdout

const isBusy = (stdout: Stdout): boolean => stdout.writableLength > 0

/** Writes to the descriptor of stdout. Its stream gets only the bytes that do not fit, and reports any error. */
const write = (stdout: Stdout, text: string): void => {
  let written = 0
  try {
    written = isBusy(stdout) ? 0 : writeSync(stdout.fd, text)
  } catch {
    // The pipe is full or closed.
  }
  if (written < Buffer.byteLength(text)) {
    stdout.write(Buffer.from(text).subarray(written))
  }
}
