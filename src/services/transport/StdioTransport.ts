/** Carries messages as lines of JSON on stdin and stdout. `Transport.layerStdio` describes the behaviour. */
import {
  type Array,
  Cause,
  Effect,
  Exit,
  Fiber,
  Latch,
  MutableRef,
  Option,
  Queue,
  Result,
  Schedule,
  type Scope,
  Semaphore,
  Stdio,
  Stream
} from "effect"
import * as Line from "../../protocol/Line.ts"
import type { Message } from "../../protocol/Message.ts"
import { excerpt, explain } from "../../protocol/Text.ts"
import * as Policy from "../Policy.ts"
import type { Connection } from "./Connection.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

/** Connects to stdin and stdout until the scope closes. */
export const make: Effect.Effect<Connection, never, Stdio.Stdio | Scope.Scope> = Effect.gen(function* () {
  const stdio = yield* Stdio.Stdio
  const limits = yield* NodeLimits
  const output = yield* makeOutput(stdio)
  const blocked = yield* Semaphore.make(limits.blockedMessages)

  /**
   * Replies end when stdin is no longer read, but timers and repeated calls go on. So while stdout is overfull, their
   * messages wait outside of its queue, where an interruption withdraws them. If too many wait, a message is lost.
   */
  const send = (message: Message): Effect.Effect<void> =>
    output.isOverfull() && message.body.in_reply_to === undefined
      ? Effect.flatMap(
          blocked.withPermitsIfAvailable(1)(output.awaitRoom),
          Option.match({
            onNone: () => Effect.sync(() => limits.reached("blockedMessages")),
            onSome: () => send(message)
          })
        )
      : write(message)
  const write = (message: Message): Effect.Effect<void> =>
    Result.match(Line.encodeMessage(message), {
      onSuccess: (line) => {
        output.writeUnsafe(line)
        return output.awaitRoom
      },
      onFailure: (error) =>
        Effect.logError("A message cannot be written", String(error)).pipe(
          Effect.annotateLogs({ type: message.body.type, to: message.dest }),
          ofTransport,
          Effect.andThen(
            message.body.in_reply_to === undefined
              ? Effect.void
              : Effect.sync(() => void sendUnsafe(Line.asUnwritable(message, error)))
          )
        )
    })
  const sendUnsafe = (message: Message): boolean => {
    const line = Line.encodeMessage(message)
    if (Result.isSuccess(line)) {
      output.writeUnsafe(line.success)
    }
    return Result.isSuccess(line)
  }

  return {
    run: (onMessage) =>
      linesOf(stdio.stdin).pipe(
        // Waits before handling the lines, not after, so the end of stdin is noticed even if there is no room.
        Stream.runForEachArray((lines) => Effect.andThen(output.awaitRoom, receive(lines, onMessage, output))),
        Effect.catch((error) => Effect.logError("stdin cannot be read", error.message).pipe(ofTransport)),
        Effect.raceFirst(output.awaitClosed)
      ),
    send: (message) => Effect.suspend(() => send(message)),
    sendUnsafe
  }
})

/** Splits input into lines. The last line needs no newline. */
const linesOf = <E>(input: Stream.Stream<Uint8Array, E>): Stream.Stream<Line.Line, E> =>
  input.pipe(
    Stream.decodeText(),
    Stream.mapAccum(
      (): Line.Line => "",
      (unfinished, text) => {
        const lines = text.split("\n").map((piece, at) => (at === 0 ? Line.append(unfinished, piece) : piece))
        return [lines.at(-1) ?? "", lines.slice(0, -1)]
      },
      { onHalt: (unfinished) => (unfinished === "" ? [] : [unfinished]) }
    )
  )

/** Passes on the messages of one chunk of input, and logs its other lines. */
const receive = Effect.fnUntraced(function* <R>(
  lines: ReadonlyArray<Line.Line>,
  onMessage: (message: Message) => Effect.Effect<void, never, R>,
  output: Output
): Effect.fn.Return<void, never, R> {
  let dropped = 0
  for (const line of lines) {
    if (output.isOverfull()) {
      yield* output.awaitRoom
    }
    const message = Line.decode(line)
    if (Exit.isSuccess(message)) {
      const rest = onMessage(message.value)
      if (rest !== Effect.void) {
        yield* rest
      }
    } else if (++dropped <= maxLogged) {
      yield* Effect.logWarning("Dropped a line that is not a message", {
        reason: explain(Cause.squash(message.cause)),
        line: excerpt(typeof line === "string" ? line : line.text)
      }).pipe(ofTransport)
    }
  }
  if (dropped > maxLogged) {
    yield* Effect.logWarning(`Dropped ${dropped - maxLogged} more lines that are no messages`).pipe(ofTransport)
  }
})

/** The maximum number of bad lines that are logged per chunk of input. The others are counted. */
const maxLogged = 100

/** The lines that wait for stdout, and the fiber that writes them. */
interface Output {
  readonly writeUnsafe: (text: string) => void
  /** Completes when fewer than `outputCharacters` wait. */
  readonly awaitRoom: Effect.Effect<void>
  /** Whether so much waits that not even the rest of a chunk of input may be answered. False once stdout is closed. */
  readonly isOverfull: () => boolean
  readonly awaitClosed: Effect.Effect<void>
}

const makeOutput = Effect.fnUntraced(function* (stdio: Stdio.Stdio): Effect.fn.Return<Output, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const grace = yield* Policy.OutputGrace
  const lines = yield* Queue.unbounded<string, Cause.Done>()
  const room = yield* Latch.make(true)
  // Characters, in `MutableRef`s because `writeUnsafe` runs outside of a fiber.
  const [queued, written] = [MutableRef.make(0), MutableRef.make(0)]
  const waiting = () => queued.current - written.current

  const writer = yield* Stream.fromQueue(lines).pipe(
    Stream.mapArray(joinLines),
    Stream.tap(({ length }) =>
      Effect.suspend(() => {
        written.current += length
        return waiting() < limits.outputCharacters ? room.open : Effect.void
      })
    ),
    Stream.run(stdio.stdout({ endOnDone: true })),
    Effect.catch((error) =>
      Effect.logWarning("stdout is closed, replies can no longer be sent", error.message).pipe(ofTransport)
    ),
    Effect.ensuring(Effect.andThen(Queue.shutdown(lines), room.open)),
    Effect.forkDetach
  )
  const awaitClosed = Effect.asVoid(Fiber.await(writer))

  const makesProgress = Effect.suspend(() => {
    const before = written.current
    return Effect.map(Effect.sleep(grace), () => written.current > before)
  })
  const giveUp = Effect.repeat(makesProgress, { schedule: Schedule.forever, while: (progress) => progress }).pipe(
    Effect.andThen(Effect.logWarning("stdout is not read, replies are lost").pipe(ofTransport)),
    Effect.andThen(Effect.forkDetach(Fiber.interrupt(writer)))
  )
  yield* Effect.addFinalizer(() => Effect.andThen(Queue.end(lines), Effect.raceFirst(awaitClosed, giveUp)))

  return {
    writeUnsafe: (text) => {
      const line = `${text}\n`
      if (Queue.offerUnsafe(lines, line)) {
        queued.current += line.length
        if (limits.isReached("outputCharacters", waiting())) {
          room.closeUnsafe()
        }
      }
    },
    awaitRoom: room.await,
    isOverfull: () => !room.isOpen() && limits.isReached("overfullCharacters", waiting()),
    awaitClosed
  }
})

/** The approximate size of a write, in characters: the capacity of a pipe. Larger writes cost more memory than time. */
const writeSize = 1 << 16

const joinLines = (lines: ReadonlyArray<string>): Array.NonEmptyReadonlyArray<string> => {
  const writes: Array.NonEmptyArray<string> = [""]
  for (const line of lines) {
    const last = writes.length - 1
    if (writes[last]!.length >= writeSize) {
      writes.push(line)
    } else {
      writes[last] += line
    }
  }
  return writes
}

const ofTransport = Effect.annotateLogs({ component: "Transport" })
