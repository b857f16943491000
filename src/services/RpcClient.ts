/**
 * Calls a service over HTTP, as `glomers node --http` and `glomers bridge --http` serve it.
 *
 * An error is `definite` if the request has had no effect, and only then is the call safe to repeat. The client itself
 * repeats a call after `TemporarilyUnavailable` if it knows several nodes, and an idempotent call after an unknown
 * outcome too.
 */
import { Array, Duration, Effect, Exit, Option, Ref, Schedule } from "effect"
import { HttpBody, type HttpClient } from "effect/http"
import { encoder } from "../protocol/Payload.ts"
import type { AnyRpc, Reply, Request } from "../protocol/Rpc.ts"
import { MalformedRequest, type RpcError, Timeout } from "../protocol/RpcError.ts"
import type { AnyRpcs } from "../protocol/Rpcs.ts"
import { explain } from "../protocol/Text.ts"
import * as HttpCall from "./HttpCall.ts"
import * as Writes from "./Writes.ts"

/**
 * A function for each call of a group, under its type. It fails with the node's error, or with one of these:
 *
 * - `TemporarilyUnavailable`, which is definite, if no connection could be made.
 * - `MalformedRequest`, which is definite, if the request does not fit its schema.
 * - `Timeout` or `Crash`, which are indefinite, if the reply is late, cut off, unreadable or not a node's. A reset of
 *   the connection is a `Crash` even during a TLS handshake, because Node.js reports all resets alike.
 * - `Crash` in place of any definite error, if the `HttpClient` has retried the request or followed a redirect.
 */
export type RpcClient<R extends AnyRpc> = {
  readonly [Rpc in R as Rpc["type"]]: (request: Request<Rpc>) => Effect.Effect<Reply<Rpc>, RpcError>
}

/** The settings of a client. */
export interface Options {
  /**
   * How long a call may take, with all its attempts. Default: 30 seconds, since it takes `fetch` and undici 10 seconds
   * to give up on a machine that is off. However long this is, a node answers with `Timeout` if its handler takes more
   * than 5 seconds.
   */
  readonly timeout?: Duration.Input | undefined

  /** When a call that may be repeated makes its next attempt, and how many it makes. Default: after each 100 ms. */
  readonly schedule?: Schedule.Schedule<unknown, RpcError> | undefined
}

/**
 * Makes the client of the node at this URL, or of the nodes at these URLs. It opens no connection until its first call.
 * It dies unless each URL begins with `http://` or `https://`, and has no login, query or fragment.
 *
 * A call begins at the node that answered last. After `TemporarilyUnavailable` it tries the next node, and it fails
 * with that error if the schedule ends, or if the time runs out between two attempts. After an unknown outcome it
 * fails at once, and the next call begins at the next node. With one URL, a call is sent once.
 *
 * A call with `isIdempotent` also goes on after `Timeout` and `Crash`, and with one URL. It leaves a silent node after
 * 3 seconds, and doubles that time whenever it does. Once an attempt has had an unknown outcome, the errors 1, 10, 11
 * and 12 become a `Timeout`, because they speak only of their own attempt.
 *
 * ```ts
 * const urls = ["http://127.0.0.1:8080", "http://127.0.0.1:8081"]
 * const counter = yield* RpcClient.make(Counter, urls).pipe(Effect.provide(FetchHttpClient.layer))
 * const read = counter.read({})
 * ```
 */
export const make = Effect.fnUntraced(function* <R extends AnyRpc>(
  { calls }: AnyRpcs<R>,
  urls: string | URL | ReadonlyArray<string | URL>,
  { schedule = Schedule.spaced("100 millis"), timeout = "30 seconds" }: Options = {}
): Effect.fn.Return<RpcClient<R>, never, HttpClient.HttpClient> {
  const nodes = Array.ensure(urls).map(parseUrl)
  if (nodes.length === 0) {
    return yield* Effect.die(new RangeError("RpcClient.make needs the URL of at least one node"))
  }
  const http = yield* HttpCall.client
  const duration = Duration.fromInputUnsafe(timeout)
  const after = (node: number): number => (node + 1) % nodes.length
  /** The index of the node at which the next call begins. */
  const preferred = yield* Ref.make(0)

  /** Many calls can fail at one node. Only the first failure moves on, or they would return to that node together. */
  const record = (node: number, exit: Exit.Exit<unknown, RpcError>): Effect.Effect<void> =>
    Ref.update(preferred, (old) => (isAnswer(exit) ? node : old === node ? after(node) : old))

  const callOf = (rpc: AnyRpc): ((request: unknown) => Effect.Effect<unknown, RpcError>) => {
    const isIdempotent = rpc.isIdempotent === true
    const sends = nodes.map((url) => HttpCall.make(http, rpc, url))
    const noReplyFrom = (node: number, waited: Duration.Duration) =>
      new Timeout({ text: `no reply to ${rpc.type} from ${nodes[node]!.host} within ${Duration.format(waited)}` })
    const mayRepeat = (error: RpcError): boolean =>
      isIdempotent ? isUnavailable(error) || isUnknown(error) : isUnavailable(error) && nodes.length > 1

    const attempt = Effect.fnUntraced(function* (body: HttpBody.HttpBody, progress: Ref.Ref<Progress>) {
      const { node, attemptTimeout } = yield* Ref.updateAndGet(progress, (old) => ({ ...old, last: undefined }))
      const leave = Effect.suspend(() =>
        Effect.andThen(
          Ref.update(progress, (old) => ({ ...old, attemptTimeout: Duration.times(attemptTimeout, 2) })),
          Effect.fail(noReplyFrom(node, attemptTimeout))
        )
      )
      const send = Effect.onExit(sends[node]!(body), (exit) => record(node, exit))
      return yield* Effect.tapError(
        isIdempotent ? Effect.timeoutOrElse(send, { duration: attemptTimeout, orElse: () => leave }) : send,
        (last) =>
          Ref.update(progress, (old) => ({
            ...old,
            node: after(node),
            last,
            doubt: isUnknown(last) ? last : old.doubt
          }))
      )
    })

    const call = Effect.fnUntraced(function* (request: unknown) {
      const body = yield* encode(rpc, request)
      const progress = yield* Ref.make<Progress>({
        node: yield* Ref.get(preferred),
        attemptTimeout: firstAttemptTimeout
      })
      const tooLate = Effect.flatMap(Ref.get(progress), ({ last, node }) =>
        Effect.fail(last ?? noReplyFrom(node, duration))
      )
      return yield* attempt(body, progress).pipe(
        Effect.retry({ while: mayRepeat, schedule }),
        Effect.timeoutOrElse({ duration, orElse: () => tooLate }),
        Effect.catch((error) => Effect.flatMap(Ref.get(progress), ({ doubt }) => Effect.fail(despite(doubt, error))))
      )
    })
    return (request) => Writes.counted(call(request))
  }
  return Object.fromEntries(calls.map((rpc) => [rpc.type, callOf(rpc)])) as RpcClient<R>
})

/** No message quotes the URL, because any part of a mistyped URL may be a password. */
const parseUrl = (text: string | URL, index: number): URL => {
  const refusal = (reason: string) => new TypeError(`RpcClient.make refuses its URL number ${index + 1}: ${reason}`)
  const url = URL.parse(text)
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    throw refusal("expected a URL that begins with http:// or https://, such as http://127.0.0.1:8080")
  }
  if (url.username !== "" || url.password !== "") {
    throw refusal("it has a login. Let the HttpClient send that login, as with HttpClientRequest.basicAuth")
  }
  if (/[?#]/.test(url.href)) {
    throw refusal("it has a query or a fragment, but the type of each call is appended to its path")
  }
  return url
}

/** How far a call has got. */
interface Progress {
  /** The index of the node of the running attempt, or else of the next attempt. */
  readonly node: number
  /** The error of the last attempt, unless another attempt has begun since. */
  readonly last?: RpcError | undefined
  /** The error of the last attempt whose outcome is unknown. */
  readonly doubt?: RpcError | undefined
  /** How long an attempt of an idempotent call waits for its reply. */
  readonly attemptTimeout: Duration.Duration
}

/** A healthy node answers most requests much sooner. The time doubles, so that a slow handler or link gets through. */
const firstAttemptTimeout = Duration.seconds(3)

/** The error of a call, given an earlier attempt that may have taken effect. A handler's own decision stands. */
const despite = (doubt: RpcError | undefined, error: RpcError): RpcError =>
  doubt !== undefined &&
  ["NodeNotFound", "NotSupported", "TemporarilyUnavailable", "MalformedRequest"].includes(error._tag)
    ? new Timeout({ text: `${doubt.text}; a later attempt was refused: ${error.text}` })
    : error

/** A `CustomError` is indefinite too, but it is a handler's answer, which a repeat would only get again. */
const isUnknown = ({ _tag }: RpcError): boolean => _tag === "Timeout" || _tag === "Crash"

const isUnavailable = ({ _tag }: RpcError): boolean => _tag === "TemporarilyUnavailable"

/** Whether a node has decided a request. An interrupted attempt is no answer, because its node may be frozen. */
const isAnswer = (exit: Exit.Exit<unknown, RpcError>): boolean =>
  Exit.isSuccess(exit) || Option.exists(Exit.findErrorOption(exit), (error) => error.definite && !isUnavailable(error))

const encode = (rpc: AnyRpc, request: unknown): Effect.Effect<HttpBody.HttpBody, MalformedRequest> =>
  Effect.try({
    try: () => HttpBody.text(JSON.stringify(encoder(rpc.request)(request)), "application/json"),
    catch: (error) => new MalformedRequest({ text: explain(error) })
  })
