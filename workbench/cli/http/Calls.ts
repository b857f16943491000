/** Answers the calls of HTTP clients on Node's own server, which costs a quarter of Effect's for such a request. */
import { ByteSize, Cause, Effect, Exit, FiberSet, Option, Predicate, Result, type Scope } from "effect"
import type { IncomingMessage, ServerResponse } from "node:http"
import * as HttpStatus from "../../../src/protocol/HttpStatus.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import type { Payload } from "../../../src/protocol/Payload.ts"
import { MalformedRequest, type RpcError, toBody } from "../../../src/protocol/RpcError.ts"
import { crashOf } from "../../../src/services/node/Replies.ts"
import { payloadOf } from "../../data/Bodies.ts"
import { maxBodySize, sendJson } from "./Listener.ts"
import type { LocalClient } from "./LocalClient.ts"

/** Reads a request, passes it to the node as a call of this type, and sends the response. */
export type Answer = (type: string, request: IncomingMessage, response: ServerResponse) => void

/** A call that still runs when the scope closes is answered with `Crash`, since the node may have executed it. */
export const make = Effect.fnUntraced(function* (
  call: LocalClient["call"]
): Effect.fn.Return<Answer, never, Scope.Scope> {
  const run = yield* FiberSet.makeRuntime<never, string, RpcError>()
  return (type, request, response) => {
    const chunks: Array<Buffer> = []
    let bytes = 0
    // The rest of a body that is too long is read and dropped, or its sender might not get to read the response.
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length
      if (bytes <= maxBytes) {
        chunks.push(chunk)
      } else if (!response.headersSent) {
        refuse(response, "tooLarge", `expected at most ${ByteSize.format(maxBodySize)}`)
      }
    })
    request.on("end", () => {
      if (bytes <= maxBytes) {
        const payload = parse(decoder.decode(Buffer.concat(chunks)))
        const reply = Result.isSuccess(payload) ? call(type, payload.success) : Effect.fail(payload.failure)
        run(reply).addObserver((exit) => respond(response, exit))
      }
    })
  }
})

/** Refuses a request that has not reached the node. */
export const refuse = (response: ServerResponse, kind: Refusal, text: string): void =>
  sendJson(response, HttpStatus.refusals[kind].status, textOfRefusal(kind, text))

export const textOfRefusal = (kind: Refusal, text: string): string =>
  JSON.stringify({ code: HttpStatus.refusals[kind].code, text })

type Refusal = keyof typeof HttpStatus.refusals

const respond = (response: ServerResponse, exit: Exit.Exit<string, RpcError>): void => {
  if (Exit.isSuccess(exit)) {
    return sendJson(response, 200, exit.value)
  }
  const failure = Cause.findErrorOption(exit.cause)
  const error = Option.getOrElse(failure, () => crashOf(exit.cause, "the node stopped while it worked on this"))
  // An open connection would keep a stopping process alive.
  const headers = Option.isNone(failure) ? { connection: "close" } : undefined
  sendJson(response, HttpStatus.ofCode(error.code), JSON.stringify(payloadOf(toBody(error))), headers)
}

/** The fields of a request; none without a body. Clients may not set the reserved keys of a message. */
const parse = (text: string): Result.Result<Payload, MalformedRequest> => {
  const parsed = Result.try(() => (text === "" ? {} : parseJson(text)))
  return Result.isSuccess(parsed) && Predicate.isObject(parsed.success)
    ? Result.succeed(payloadOf(parsed.success as Payload))
    : Result.fail(new MalformedRequest({ text: "expected a JSON object" }))
}

const maxBytes = Number(maxBodySize)

const decoder = new TextDecoder()
