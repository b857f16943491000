/**
 * The messages that wait for stdout, and the fiber that writes them. While none waits, a line may take the `Shortcut`.
 *
 * Once `outputCharacters` wait, the output has no room: senders block, and the node reads no further input. Once
 * `overfullCharacters` wait, no further message is encoded until stdout has caught up. A reply is then queued as an
 * unencoded value. That value still takes memory, so past a quota, error 13 replaces a long reply. The messages of
 * timers and retransmissions wait outside the queue, so interrupting their sender withdraws them.
 */
import {
  type Array,
  type Cause,
  Context,
  Duration,
  Effect,
  Fiber,
  Latch,
  MutableRef,
  Option,
  Queue,
  Result,
  type Scope,
  Semaphore,
  Stream
} from "effect"
import { estimateLength } from "../../protocol/JsonText.ts"
import * as Line from "../../protocol/Line.ts"
import type { Message } from "../../protocol/Message.ts"
import { isLong } from "../shared/MessageBudget.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as Quota from "../shared/Quota.ts"
import { type Pipes, writeSize } from "./Pipes.ts"

export interface Output {
  /** Queues a message, and waits until the queue has room. If too many senders wait, all but replies are dropped. */
  offer(message: Message): Effect.Effect<void>
  /** Queues a message without waiting. Returns false if it cannot be encoded. */
  offerUnsafe(message: Message): boolean
  /** Whether `awaitRoom` would complete at once. */
  hasRoom(): boolean
  readonly awaitRoom: Effect.Effect<void>
  /** Whether so much output waits that the node must stop handling input it has read. False once stdout is closed. */
  isOverfull(): boolean
  readonly awaitClosed: Effect.Effect<void>
}

/** How long an exiting node waits for stdout to accept output, 2 s by default. It then drops the remaining replies. */
export const OutputGrace = Context.Reference<Duration.Duration>("glomers/services/Policy/OutputGrace", {
  defaultValue: () => Duration.seconds(2)
})

/** Writes to stdout until the scope closes, and then writes the messages that are still in the queue. */
export const make = Effect.fnUntraced(function* ({
  shortcut,
  stdout
}: Pipes): Effect.fn.Return<Output, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const grace = yield* OutputGrace
  const queue = yield* Queue.unbounded<Piece, Cause.Done>()
  const room = yield* Latch.make(true)
  const blocked = yield* Semaphore.make(limits.blockedMessages)

  // Mutable, because `offerUnsafe` runs outside of a fiber. `queued` and `written` are totals of characters.
  const [queued, written] = [MutableRef.make(0), MutableRef.make(0)]
  const unencoded = Quota.make(limits, "replies", "waitingRequests", "waitingCharacters")
  /** For each request, the value that `written` will have when the request's last transmission has left the queue. */
  const leavesAt = new WeakMap<Message, number>()
  const waiting = () => queued.current - written.current
  const isOverfull = () =>
    !room.isOpen() && (unencoded.items > 0 || limits.markIfReached("overfullCharacters", waiting()))

  const pass = (text: string): Effect.Effect<string> => {
    written.current += text.length
    const hasRoom = unencoded.items === 0 && waiting() < limits.outputCharacters
    return hasRoom ? Effect.as(room.open, text) : Effect.succeed(text)
  }
  const encodeAndPass = (reply: Message): Effect.Effect<string> =>
    Effect.flatMap(lineOrError(reply), (line) => {
      unencoded.remove(1, estimateLength(reply))
      queued.current += line.length
      return pass(line)
    })

  const writer = yield* Stream.fromQueue(queue).pipe(
    Stream.mapArray(joinLines),
    Stream.mapEffect((piece) => (typeof piece === "string" ? pass(piece) : encodeAndPass(piece))),
    Stream.run(stdout),
    Effect.catch((error) =>
      Effect.logWarning("stdout is closed, replies can no longer be sent", error.message).pipe(ofTransport)
    ),
    Effect.ensuring(Effect.andThen(Queue.shutdown(queue), room.open)),
    Effect.forkDetach
  )
  const awaitClosed = Effect.asVoid(Fiber.await(writer))

  const makesProgress = Effect.suspend(() => {
    const before = written.current
    return Effect.map(Effect.sleep(grace), () => written.current > before)
  })
  const giveUp = Effect.repeat(makesProgress, { while: (progress) => progress }).pipe(
    Effect.andThen(Effect.logWarning("stdout is not read, replies are lost").pipe(ofTransport)),
    Effect.andThen(Effect.forkDetach(Fiber.interrupt(writer)))
  )
  yield* Effect.addFinalizer(() => {
    shortcut?.flushUnsafe()
    Queue.endUnsafe(queue)
    return Effect.raceFirst(awaitClosed, giveUp)
  })

  /** Whether the writer waits for an empty queue. It has then passed every earlier line to stdout. */
  const isIdle = (): boolean =>
    queue.state._tag === "Open" && queue.state.takers.size > 0 && Queue.sizeUnsafe(queue) === 0

  const enqueue = (line: string): void => {
    if (shortcut !== undefined && isIdle() && shortcut.offerUnsafe(line)) {
      return
    }
    if (Queue.offerUnsafe(queue, line)) {
      queued.current += line.length
      if (limits.markIfReached("outputCharacters", waiting())) {
        room.closeUnsafe()
      }
    }
  }

  const offerUnsafe = (message: Message): boolean => {
    if (isReply(message) && isOverfull()) {
      const isRefused = isLong(limits, message.body) && unencoded.refusal() !== undefined
      const reply = isRefused ? Line.asUnwritable(message, "too long for the full output") : message
      unencoded.add(1, estimateLength(reply))
      Queue.offerUnsafe(queue, reply)
      return true
    }
    const text = Line.encodeMessage(message)
    if (Result.isSuccess(text)) {
      enqueue(`${text.success}\n`)
    }
    return Result.isSuccess(text)
  }

  const offer = (message: Message): Effect.Effect<void> =>
    Effect.suspend(() => {
      const isRequest = message.body.msg_id !== undefined && !isReply(message)
      if (isRequest && (leavesAt.get(message) ?? 0) > written.current) {
        return room.await
      }
      if (!isReply(message) && isOverfull()) {
        return offerLater(message)
      }
      if (!offerUnsafe(message)) {
        return Effect.map(lineOrError(message), enqueue)
      }
      if (isRequest) {
        leavesAt.set(message, queued.current)
      }
      return room.await
    })

  const offerLater = (message: Message): Effect.Effect<void> =>
    Effect.flatMap(
      blocked.withPermitsIfAvailable(1)(room.await),
      Option.match({ onNone: () => Effect.sync(() => limits.reached("blockedMessages")), onSome: () => offer(message) })
    )

  return { offer, offerUnsafe, hasRoom: () => room.isOpen(), awaitRoom: room.await, isOverfull, awaitClosed }
})

/** An entry of the output queue: whole lines of text, or a reply that is encoded only when it is written. */
type Piece = string | Message

const isReply = ({ body }: Message): boolean => body.in_reply_to !== undefined

/**
 * Encodes a message as a line. A reply that cannot be encoded is replaced by an error reply, and any other such message
 * is dropped. Both cases are logged.
 */
const lineOrError = (message: Message): Effect.Effect<string> =>
  Result.match(Line.encodeMessage(message), {
    onSuccess: (text) => Effect.succeed(`${text}\n`),
    onFailure: (error) => {
      const instead = isReply(message)
        ? Result.getOrUndefined(Line.encodeMessage(Line.asUnwritable(message, error)))
        : undefined
      return Effect.logError("A message cannot be written", String(error)).pipe(
        Effect.annotateLogs({ type: message.body.type, to: message.dest }),
        ofTransport,
        Effect.as(instead === undefined ? "" : `${instead}\n`)
      )
    }
  })

const joinLines = ([first, ...others]: Array.NonEmptyReadonlyArray<Piece>): Array.NonEmptyReadonlyArray<Piece> => {
  const writes: Array.NonEmptyArray<Piece> = [first]
  for (const piece of others) {
    const last = writes[writes.length - 1]
    if (typeof piece === "string" && typeof last === "string" && last.length < writeSize) {
      writes[writes.length - 1] = last + piece
    } else {
      writes.push(piece)
    }
  }
  return writes
}

/** Marks the log entries of the transport on stdin and stdout. */
export const ofTransport = Effect.annotateLogs({ component: "Transport" })
