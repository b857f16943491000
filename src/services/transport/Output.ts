/**
 * The buffer of the messages that wait for stdout. It is written at the end of a `batch` or of the event loop's turn.
 *
 * Once `outputCharacters` wait, the output has no room: senders block, and the node reads no further input. Once
 * `overfullCharacters` wait, no further message is encoded until stdout has caught up. A reply is then queued as an
 * unencoded value. That value still takes memory, so past a quota, error 13 replaces a long reply. The messages of
 * timers and retransmissions wait outside the buffer, so interrupting their sender withdraws them.
 */
import {
  Context,
  Duration,
  Effect,
  Fiber,
  Latch,
  MutableList,
  Option,
  Result,
  Scheduler,
  type Scope,
  Semaphore
} from "effect"
import { estimateLength } from "../../protocol/JsonText.ts"
import * as Line from "../../protocol/Line.ts"
import type { Message } from "../../protocol/Message.ts"
import { isLong } from "../shared/MessageBudget.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as Quota from "../shared/Quota.ts"
import type { Pipes } from "./Pipes.ts"

export interface Output {
  /** Queues a message, and waits until the buffer has room. If too many senders wait, all but replies are dropped. */
  offer(message: Message): Effect.Effect<void>
  /** Queues a message without waiting. Returns false if it cannot be encoded. */
  offerUnsafe(message: Message): boolean
  /**
   * Calls `handle`, and writes the messages that it has offered as soon as it returns. An exception becomes a defect.
   */
  batch<R>(handle: () => Effect.Effect<void, never, R>): Effect.Effect<void, never, R>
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

/** Writes to stdout until the scope closes, and then writes the messages that are still in the buffer. */
export const make = Effect.fnUntraced(function* (pipes: Pipes): Effect.fn.Return<Output, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const grace = yield* OutputGrace
  const dispatcher = (yield* Scheduler.Scheduler).makeDispatcher()
  const runSync = Effect.runSyncWith(yield* Effect.context<never>())
  const room = yield* Latch.make(true)
  const blocked = yield* Semaphore.make(limits.blockedMessages)

  // Mutable, because messages are offered and written outside of a fiber.
  /** Lines of text, and replies that are encoded only when they are written. */
  const buffer = MutableList.make<string | Message>()
  /** The totals of the characters that have entered and left the buffer. */
  let [queued, written] = [0, 0]
  let [isOpen, isBusy, isFlushDue] = [true, false, false]
  const unencoded = Quota.make(limits, "replies", "waitingRequests", "waitingCharacters")
  /** For each request, the value that `written` will have when the request's last transmission has left the buffer. */
  const leavesAt = new WeakMap<Message, number>()
  const isOverfull = () =>
    !room.isOpen() && (unencoded.items > 0 || limits.markIfReached("overfullCharacters", queued - written))

  const encodeLate = (reply: Message): string => {
    const line = runSync(lineOrError(reply))
    unencoded.remove(1, estimateLength(reply))
    queued += line.length
    return line
  }

  /** Passes the buffer to stdout, until stdout is busy. */
  const write = (): void => {
    while (!isBusy && buffer.length > 0) {
      let text = ""
      while (text.length < writeSize && buffer.length > 0) {
        const piece = MutableList.take(buffer) as string | Message
        text += typeof piece === "string" ? piece : encodeLate(piece)
      }
      written += text.length
      isBusy = !pipes.write(text, onDrain)
    }
  }

  /** Writes, and then wakes the fibers that wait for room. Those run at once, so a sender never calls this. */
  const flush = (): void => {
    isFlushDue = false
    write()
    if (unencoded.items === 0 && queued - written < limits.outputCharacters) {
      room.openUnsafe()
    }
  }

  const onDrain = (): void => {
    isBusy = false
    flush()
    if (!isOpen && !isBusy) {
      pipes.end()
    }
  }

  const add = (piece: string | Message): void => {
    if (!isOpen) {
      return
    }
    MutableList.append(buffer, piece)
    queued += typeof piece === "string" ? piece.length : 0
    if (limits.markIfReached("outputCharacters", queued - written)) {
      room.closeUnsafe()
    }
    if (queued - written >= writeSize) {
      write()
    }
    if (!isFlushDue) {
      isFlushDue = true
      dispatcher.scheduleTask(flush, 0)
    }
  }

  const batch: Output["batch"] = (handle) => {
    isFlushDue = true
    try {
      return handle()
    } catch (defect) {
      return Effect.die(defect)
    } finally {
      flush()
    }
  }

  const serving = yield* pipes.serve.pipe(
    Effect.catch((error) =>
      Effect.logWarning("stdout is closed, replies can no longer be sent", error.message).pipe(ofTransport)
    ),
    Effect.onExit(() => {
      isOpen = false
      MutableList.clear(buffer)
      return room.open
    }),
    Effect.forkDetach({ startImmediately: true })
  )
  const awaitClosed = Effect.asVoid(Fiber.await(serving))

  const giveUp = Effect.sync(() => written).pipe(
    Effect.tap(Effect.sleep(grace)),
    Effect.repeat({ while: (before) => written > before }),
    Effect.andThen(Effect.logWarning("stdout is not read, replies are lost").pipe(ofTransport)),
    Effect.andThen(Effect.forkDetach(Fiber.interrupt(serving)))
  )
  yield* Effect.addFinalizer(() => {
    isOpen = false
    if (!isBusy) {
      onDrain()
    }
    return Effect.raceFirst(awaitClosed, giveUp)
  })

  const offerUnsafe = (message: Message): boolean => {
    if (isReply(message) && isOverfull()) {
      const isRefused = isLong(limits, message.body) && unencoded.refusal() !== undefined
      const reply = isRefused ? Line.asUnwritable(message, "too long for the full output") : message
      unencoded.add(1, estimateLength(reply))
      add(reply)
      return true
    }
    const text = Line.encodeMessage(message)
    if (Result.isSuccess(text)) {
      add(`${text.success}\n`)
    }
    return Result.isSuccess(text)
  }

  const offer = (message: Message): Effect.Effect<void> =>
    Effect.suspend(() => {
      const isRequest = message.body.msg_id !== undefined && !isReply(message)
      if (isRequest && (leavesAt.get(message) ?? 0) > written) {
        return room.await
      }
      if (!isReply(message) && isOverfull()) {
        return offerLater(message)
      }
      if (!offerUnsafe(message)) {
        return Effect.map(lineOrError(message), add)
      }
      if (isRequest) {
        leavesAt.set(message, queued)
      }
      return room.await
    })

  const offerLater = (message: Message): Effect.Effect<void> =>
    Effect.flatMap(
      blocked.withPermitsIfAvailable(1)(room.await),
      Option.match({ onNone: () => Effect.sync(() => limits.reached("blockedMessages")), onSome: () => offer(message) })
    )

  return { offer, offerUnsafe, batch, hasRoom: () => room.isOpen(), awaitRoom: room.await, isOverfull, awaitClosed }
})

/** The approximate size of a write, in characters: the capacity of a pipe. Larger writes cost more memory than time. */
const writeSize = 1 << 16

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

/** Marks the log entries of the transport on stdin and stdout. */
export const ofTransport = Effect.annotateLogs({ component: "Transport" })
