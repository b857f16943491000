/** Turns the outcome of a handler into a reply, or into a log entry if the sender expects no reply. */
import { Cause, Effect, Exit, Ref, Result } from "effect"
import { isLongerThan } from "../../protocol/JsonText.ts"
import { maxLineLength } from "../../protocol/Limits.ts"
import * as Line from "../../protocol/Line.ts"
import { type Body, bodyOf, lostField, type Message } from "../../protocol/Message.ts"
import { encoder, hasNoFields, type Payload } from "../../protocol/Payload.ts"
import type { AnyRpc } from "../../protocol/Rpc.ts"
import { Crash, NotSupported, type RpcError, toBody } from "../../protocol/RpcError.ts"
import { reportDefect } from "../TestHooks.ts"
import type { Connection } from "../transport/Connection.ts"
import * as Writes from "../Writes.ts"
import * as ReplyCheck from "./ReplyCheck.ts"

/** Answers a request with the outcome of its handler. The reply is sent synchronously if the transport allows it. */
export const answering = (
  transport: Connection,
  rpc: AnyRpc
): ((request: Message, exit: Exit.Exit<unknown, RpcError>, writes: Writes.Writes) => Effect.Effect<void>) => {
  const [encode, isEmpty] = [encoder(rpc.reply), hasNoFields(rpc.reply)]
  const hasWarned = Ref.makeUnsafe(false)
  const replyDespite = Effect.fnUntraced(function* (request: Message, mistake: ReplyCheck.Mistake) {
    if (!(yield* Ref.getAndSet(hasWarned, true))) {
      yield* ReplyCheck.warn(rpc.type, mistake).pipe(fromHandlers(request))
    }
    yield* reply(transport, request, rpc.replyType, {})
  })
  return (request, exit, writes) => {
    if (Exit.isFailure(exit)) {
      return fail(transport, request, exit.cause, writes)
    }
    try {
      // The reply is measured before it is encoded, because a short request can ask for one long value many times.
      if (!isEmpty && isLongerThan(exit.value, maxLineLength)) {
        const error = Line.unwritable(Line.tooLong)
        return Effect.andThen(
          Effect.logError(error.text).pipe(fromHandlers(request)),
          refuse(transport, request, error)
        )
      }
      const payload = encode(exit.value)
      const in_reply_to = request.body.msg_id
      const mistake = isEmpty ? ReplyCheck.mistakeIn(exit.value) : undefined
      if (mistake !== undefined) {
        return replyDespite(request, mistake)
      }
      if (in_reply_to === undefined) {
        return Effect.void
      }
      return sendNow(transport, replyTo(request, bodyOf(rpc.reply, payload, { type: rpc.replyType, in_reply_to })))
    } catch (defect) {
      return crash(transport, request, Cause.die(defect))
    }
  }
}

/** Replies to a request, unless it has no id. Its sender then expects no reply. */
export const reply = (transport: Connection, request: Message, type: string, payload: Payload): Effect.Effect<void> => {
  const in_reply_to = request.body.msg_id
  return in_reply_to === undefined
    ? Effect.void
    : Effect.suspend(() => sendNow(transport, replyTo(request, { ...payload, type, in_reply_to })))
}

/**
 * Sends a reply without waiting for room in the output. That wait would follow the handler's end, where a stopping node
 * cannot interrupt it. Replies stay bounded, because a node reads no further input while its stdout is full.
 */
const sendNow = (transport: Connection, message: Message): Effect.Effect<void> =>
  transport.sendUnsafe(message) ? Effect.void : transport.send(message)

const replyTo = ({ dest, src }: Message, body: Body): Message => ({ src: dest, dest: src, body })

/** Replies with an error. Logs the error if the sender does not expect a reply. */
export const refuse = (transport: Connection, request: Message, error: RpcError): Effect.Effect<void> => {
  const { type, ...payload } = toBody(error)
  return request.body.msg_id === undefined ? logRefusal(request, error.text) : reply(transport, request, type, payload)
}

/** Refuses a client at a handler for peers. The log of the first refusal says how a program serves clients. */
export const refuseClient = (transport: Connection, request: Message, isFirst: boolean): Effect.Effect<void> => {
  const error = new NotSupported({ text: `only the nodes of the cluster may send ${request.body.type}` })
  const advice =
    "To serve clients, use the toLayer of a group of calls or Node.serve, and not node.handle or node.receive"
  const log = Effect.logWarning("Refused a message", `${error.text}. ${advice}`).pipe(fromHandlers(request))
  if (!isFirst) {
    return refuse(transport, request, error)
  }
  return request.body.msg_id === undefined ? log : Effect.andThen(log, refuse(transport, request, error))
}

/** Replies with the error that a handler failed with, or with `Crash` if it died or was interrupted. */
const fail = (transport: Connection, request: Message, cause: Cause.Cause<RpcError>, writes: Writes.Writes) =>
  Result.match(errorIn(cause), {
    onSuccess: (error) =>
      Effect.andThen(reportLostDetail(request, error), refuse(transport, request, Writes.answerTo(error, writes))),
    onFailure: (other) => crash(transport, request, other)
  })

/**
 * The error that a handler failed with, or else its defect or interruption. No reply can carry an error without a code,
 * such as the error of `Effect.timeout`, so that error becomes a defect.
 */
const errorIn = (cause: Cause.Cause<RpcError>): Result.Result<RpcError, Cause.Cause<never>> =>
  Result.flatMap(Cause.findError(cause), (error) =>
    Number.isInteger(error?.code) ? Result.succeed(error) : Result.fail(Cause.die(error))
  )

/** Reports a detail of an error that the reply's own keys replace. The error is still sent, since its code matters. */
const reportLostDetail = (request: Message, { code, details, text }: RpcError): Effect.Effect<void> => {
  const own: Payload = { type: "error", code, text, in_reply_to: request.body.msg_id ?? null, msg_id: null }
  const lost = Object.entries(details ?? {}).find(([key, value]) => Object.hasOwn(own, key) && own[key] !== value)
  // The defect is reported without its request, because the caller's reply does not show it.
  const defect = lost && Cause.die(lostField("an error's details", ...lost))
  return defect === undefined
    ? Effect.void
    : Effect.logError("A detail of an error was dropped", defect).pipe(
        fromHandlers(request),
        Effect.andThen(reportDefect(defect))
      )
}

const crash = (transport: Connection, request: Message, cause: Cause.Cause<unknown>) =>
  Effect.andThen(
    Cause.hasInterruptsOnly(cause) ? Effect.void : logDefect(request, cause),
    refuse(transport, request, crashOf(cause, stopped))
  )

/** The error for clients if a handler or a node died. If it was only interrupted, the error's text is `stopped`. */
export const crashOf = (cause: Cause.Cause<unknown>, stopped: string): Crash =>
  new Crash({ text: Cause.hasInterruptsOnly(cause) ? stopped : Cause.pretty(cause).split("\n")[0]! })

const stopped =
  "the node stopped while it worked on this, or the handler waited for an interrupted fiber or a closed queue"

/** Logs the failure of a one-way message's receiver, since no reply can report it. */
export const logFailure = (message: Message, cause: Cause.Cause<RpcError>) =>
  Result.match(errorIn(cause), {
    onSuccess: ({ text }) => logRefusal(message, text),
    onFailure: (other) => (Cause.hasInterruptsOnly(other) ? logRefusal(message, stopped) : logDefect(message, other))
  })

const logRefusal = (message: Message, reason: string) =>
  Effect.logWarning("Refused a message", reason, message.body).pipe(fromHandlers(message))

/** Warns that the sender of a one-way message expects a reply in vain. */
export const logUnanswered = (message: Message) =>
  Effect.logWarning("No reply to a one-way message", message.body).pipe(fromHandlers(message))

const logDefect = (message: Message, cause: Cause.Cause<unknown>) =>
  Effect.logError("A handler died", cause).pipe(fromHandlers(message), Effect.andThen(reportDefect(cause, message)))

const fromHandlers = ({ body, dest, src }: Message) =>
  Effect.annotateLogs({ component: "Handlers", node: dest, from: src, type: body.type })
