/**
 * Calls a node over HTTP, as `glomers node --http` and `glomers bridge --http` serve it.
 *
 * A call is sent once. Its error is `definite` if the request has had no effect, and only then is it safe to repeat.
 */
import { Duration, Effect, Function, Predicate, Result, Schema } from "effect"
import { HttpBody, HttpClient, type HttpClientError, HttpClientRequest } from "effect/http"
import { parseJson } from "../protocol/Json.ts"
import { encoder, toJson } from "../protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../protocol/Rpc.ts"
import {
  Crash,
  ErrorBody,
  fromBody,
  MalformedRequest,
  type RpcError,
  TemporarilyUnavailable,
  Timeout
} from "../protocol/RpcError.ts"
import type { AnyRpcs } from "../protocol/Rpcs.ts"
import { excerpt, explain } from "../protocol/Text.ts"
import * as Tracing from "./Tracing.ts"

/**
 * A function for each call of a group, under its type. It fails with the node's error, or with one of these:
 *
 * - `TemporarilyUnavailable`, which is definite, if no connection could be made.
 * - `MalformedRequest`, which is definite, if the request does not fit its schema.
 * - `Timeout` or `Crash`, which are indefinite, if the reply is late, cut off or unreadable.
 */
export type RpcClient<R extends AnyRpc> = {
  readonly [Rpc in R as Rpc["type"]]: (request: Request<Rpc>) => Effect.Effect<Reply<Rpc>, RpcError>
}

/** The settings of a client. */
export interface Options {
  /** How long a call waits for its whole reply. Default: 10 seconds, so that a node can report its own timeout. */
  readonly timeout?: Duration.Input | undefined
}

/**
 * Makes the client of the node at this URL. It opens no connection until its first call.
 *
 * ```ts
 * const counter = yield* RpcClient.make(Counter, "http://127.0.0.1:8080").pipe(Effect.provide(FetchHttpClient.layer))
 * const read = counter.read({})
 * ```
 */
export const make = Effect.fnUntraced(function* <R extends AnyRpc>(
  { calls }: AnyRpcs<R>,
  url: string | URL,
  { timeout = "10 seconds" }: Options = {}
): Effect.fn.Return<RpcClient<R>, never, HttpClient.HttpClient> {
  // Spans and their headers would cost more than the rest of this client, so they need a tracer, as in a node.
  const isTraced = yield* Tracing.isOn
  const http = HttpClient.transformResponse(yield* HttpClient.HttpClient, (response) =>
    isTraced ? response : Effect.provideService(response, HttpClient.TracerDisabledWhen, Function.constTrue)
  )
  const { host, href } = new URL(url)
  const duration = Duration.fromInputUnsafe(timeout)

  const callOf = (rpc: AnyRpc): ((request: unknown) => Effect.Effect<unknown, RpcError>) => {
    const post = HttpClientRequest.post(`${href.replace(/\/$/, "")}/${encodeURIComponent(rpc.type)}`)
    const [encode, decode] = [encoderOf(rpc), decoderOf(rpc, host)]
    const orElse = () =>
      new Timeout({ text: `no reply to ${rpc.type} from ${host} within ${Duration.format(duration)}` })
    return Effect.fnUntraced(
      function* (request: unknown) {
        const body = yield* Effect.fromResult(encode(request))
        const response = yield* http.execute(HttpClientRequest.setBody(post, body))
        return yield* Effect.fromResult(decode(response.status, yield* response.text))
      },
      Effect.catchTag("HttpClientError", (error) => Effect.fail(ofTransport(host, error))),
      Effect.timeoutOrElse({ duration, orElse })
    )
  }
  return Object.fromEntries(calls.map((rpc) => [rpc.type, callOf(rpc)])) as RpcClient<R>
})

const encoderOf =
  ({ request: schema }: AnyRpc) =>
  (request: unknown): Result.Result<HttpBody.HttpBody, MalformedRequest> =>
    Result.try({
      try: () => HttpBody.text(JSON.stringify(encoder(schema)(request)), "application/json"),
      catch: (error) => new MalformedRequest({ text: explain(error) })
    })

const decoderOf = ({ reply, type }: AnyRpc, host: string) => {
  const unreadable = (reason: string) => new Crash({ text: `unreadable reply to ${type} from ${host}: ${reason}` })
  const decodeReply = Schema.decodeUnknownResult(toJson(reply))
  return (status: number, text: string): Result.Result<unknown, RpcError> => {
    const fields = Result.getOrUndefined(Result.try(() => parseJson(text)))
    if (status === 200 && Predicate.isObject(fields)) {
      return Result.mapError(decodeReply(fields), (error) => unreadable(explain(error)))
    }
    const body = Predicate.isObject(fields) ? { ...fields, type: "error" } : undefined
    return Result.fail(isErrorBody(body) ? fromBody(body) : unreadable(`status ${status}, ${excerpt(text)}`))
  }
}

const isErrorBody = Schema.is(ErrorBody)

/** Only a request for which no connection was made has certainly not arrived. */
const ofTransport = (host: string, error: HttpClientError.HttpClientError): RpcError => {
  const cause = rootOf(error)
  const reason = Predicate.isError(cause) ? cause.message : error.message
  return isUnconnected(cause)
    ? new TemporarilyUnavailable({ text: `cannot connect to ${host}: ${reason}` })
    : new Crash({ text: `the connection to ${host} has failed: ${reason}` })
}

/** The innermost cause of an error. If several addresses of a host were tried, it is that of the last attempt. */
const rootOf = (error: unknown): unknown => {
  const inner =
    error instanceof AggregateError ? error.errors.at(-1) : Predicate.hasProperty(error, "cause") && error.cause
  return inner ? rootOf(inner) : error
}

/** Whether an error of Node.js is from looking up a host, or from connecting to it. */
const isUnconnected = Schema.is(Schema.Struct({ syscall: Schema.Literals(["connect", "getaddrinfo"]) }))
