/**
 * One attempt of an `RpcClient`: sends a request to one node over HTTP, and decides what the outcome proves. An error
 * is definite only if the node says so or no connection was made, and only if the request was sent once.
 */
import { Context, Effect, Predicate, Result, Schema } from "effect"
import { FetchHttpClient, type HttpBody, HttpClient, type HttpClientError, HttpClientRequest } from "effect/http"
import * as HttpStatus from "../protocol/HttpStatus.ts"
import { parseJson } from "../protocol/Json.ts"
import { toJson } from "../protocol/Payload.ts"
import type { AnyRpc } from "../protocol/Rpc.ts"
import { Crash, ErrorBody, fromBody, type RpcError, TemporarilyUnavailable } from "../protocol/RpcError.ts"
import { excerpt, explain } from "../protocol/Text.ts"
import * as Tracing from "./Tracing.ts"

/** Sends an encoded request once, and returns the decoded reply. */
export type HttpCall = (body: HttpBody.HttpBody) => Effect.Effect<unknown, RpcError>

/** Makes the call of an RPC at the node with this URL. */
export const make = (http: HttpClient.HttpClient, rpc: AnyRpc, { host, href }: URL): HttpCall => {
  const post = HttpClientRequest.post(`${href.replace(/\/$/, "")}/${encodeURIComponent(rpc.type)}`)
  const decode = decoderOf(rpc, host)
  return Effect.fnUntraced(function* (body) {
    // An application's client may retry, or follow a redirect. Only this call sees these flags.
    let [isSent, isResent] = [false, false]
    const onRequest = (): true => {
      isResent ||= isSent
      return true
    }
    const watched = HttpClient.mapRequest(http, (request) => {
      onRequest()
      return onSending(request, () => (isSent = onRequest()))
    })
    /** A later request's refusal says nothing about the first request. Most redirects turn a `POST` into a `GET`. */
    const judge = (error: RpcError, last: HttpClientRequest.HttpClientRequest): RpcError =>
      error.definite && (isResent || last.method === "GET")
        ? new Crash({ text: `the HTTP client has sent ${rpc.type} more than once: ${error.text}` })
        : error
    const execute = watched.execute(HttpClientRequest.setBody(post, body))
    // Spans and their headers would cost more than the rest of this client, so they need a tracer, as in a node. Effect
    // asks about a span before each request, even if that request never gets as far as its body.
    const untraced = Effect.provideService(execute, HttpClient.TracerDisabledWhen, onRequest)
    return yield* ((yield* Tracing.isOn) ? execute : untraced).pipe(
      Effect.flatMap((response) =>
        Effect.flatMap(response.text, (text) =>
          Effect.fromResult(Result.mapError(decode(response.status, text), (error) => judge(error, response.request)))
        )
      ),
      Effect.catchTag("HttpClientError", (error) => Effect.fail(judge(ofTransport(host, error), error.request)))
    )
  })
}

/**
 * Calls `notify` whenever the bytes of a request are read. Each of Effect's clients reads them once to send them, and
 * does so below all middleware, which may repeat a request that it has prepared only once.
 */
const onSending = (
  request: HttpClientRequest.HttpClientRequest,
  notify: () => void
): HttpClientRequest.HttpClientRequest => {
  const { body, hash, headers, method, url, urlParams } = request
  if (body._tag !== "Uint8Array") {
    return request
  }
  const get = (): Uint8Array => {
    notify()
    return body.body
  }
  return HttpClientRequest.makeWith(method, url, urlParams, hash, headers, Object.create(body, { body: { get } }))
}

/** The HTTP client of the context, adjusted for {@link make}. */
export const client: Effect.Effect<HttpClient.HttpClient, never, HttpClient.HttpClient> = Effect.map(
  HttpClient.HttpClient,
  HttpClient.tapRequest(() => followNoRedirect)
)

/**
 * Keeps `fetch` from following a redirect, after which a failure would say nothing about the first request. Node's
 * other clients follow none. This changes the context in which the request is made, because a service that is provided
 * around the call would replace the `Fetch` or the `RequestInit` of the client's layer.
 */
const followNoRedirect = Effect.withFiber((fiber) => {
  const fetch = Context.getOrUndefined(fiber.context, FetchHttpClient.Fetch) ?? globalThis.fetch
  const manual: typeof fetch = (url, init) => fetch(url, { ...init, redirect: "manual" })
  fiber.setContext(Context.add(fiber.context, FetchHttpClient.Fetch, manual))
  return Effect.void
})

const decoderOf = ({ reply, type }: AnyRpc, host: string) => {
  const unreadable = (reason: string) => new Crash({ text: `unreadable reply to ${type} from ${host}: ${reason}` })
  const decodeReply = Schema.decodeUnknownResult(toJson(reply))
  return (status: number, text: string): Result.Result<unknown, RpcError> => {
    const fields = Result.getOrUndefined(Result.try(() => parseJson(text)))
    if (status === 200 && Predicate.isObject(fields)) {
      return Result.mapError(decodeReply(fields), (error) => unreadable(explain(error)))
    }
    // A gateway's error may have a `code` too, which means something else.
    const body = Predicate.isObject(fields) ? { ...fields, type: "error" } : undefined
    if (isErrorBody(body) && body.text !== undefined && HttpStatus.fits(status, body.code)) {
      return Result.fail(fromBody(body))
    }
    const [meaning, shown] = [meaningOf(status), `status ${status}${text === "" ? "" : `, ${excerpt(text)}`}`]
    return Result.fail(meaning === undefined ? unreadable(shown) : new Crash({ text: `${host} ${meaning}: ${shown}` }))
  }
}

const isErrorBody = Schema.is(ErrorBody)

/** What a proxy means by a status. The outcome stays unknown, because the proxy may have passed the request on. */
const meaningOf = (status: number): string | undefined =>
  status === 401 || status === 403 || status === 407
    ? "asks for a login, or does not accept this one"
    : status >= 300 && status < 400
      ? "redirects the call, which this client does not follow"
      : undefined

/** Only a request for which no connection was made has certainly not arrived. */
const ofTransport = (host: string, error: HttpClientError.HttpClientError): RpcError => {
  const cause = rootOf(error)
  const reason = Predicate.isError(cause) ? cause.message.trim() : error.message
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

const matching = (pattern: RegExp) => Schema.String.check(Schema.isPattern(pattern))

/** Whether an error of Node.js can only occur before a connection is made. A reset can occur at any time. */
const isUnconnected = Schema.is(
  Schema.Union([
    Schema.Struct({ syscall: Schema.Literals(["connect", "getaddrinfo"]) }),
    Schema.Struct({ code: Schema.Literal("UND_ERR_CONNECT_TIMEOUT") }),
    // One side of a TLS handshake has refused the other's certificate, or they have no settings in common.
    Schema.Struct({ code: matching(/CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$/) }),
    Schema.Struct({ message: matching(/alert (handshake failure|protocol version|unknown ca)|unrecognized name/) }),
    // The server has closed the connection during the handshake, or does not speak TLS. OpenSSL has other functions
    // for the records that follow a handshake.
    Schema.Struct({ message: matching(/before secure TLS connection was established|:tls_validate_record_header:/) })
  ])
)
