/** Listens for HTTP requests on a port of this machine, and rejects requests from pages of other sites. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { ByteSize, Effect, Layer, Predicate, References, Scope } from "effect"
import { HttpRouter } from "effect/http"
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http"
import * as Net from "node:net"
import { TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { describeErrno } from "../../../src/services/storage/Files.ts"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"
import { refusalOf } from "./Access.ts"

export interface Options {
  readonly address: HttpAddress
  /** The flag that finds a free port, for the message about a port that is taken. */
  readonly free: string
  /** Whether a program may change something under any host name, such as that of a container or a proxy. */
  readonly takesAnyHost: boolean
  /** Whether a request changes and shows nothing, so that any site may send it. By default, no request may. */
  readonly isHarmless?: (request: IncomingMessage) => boolean
  /** The JSON text of the response 403. */
  readonly refusal: (reason: string) => string
}

/**
 * Passes requests to a listener until the scope closes, and returns the URL of the server. Fails with `CannotRun` if
 * the port is taken. The fibers of the listener must belong to a scope that closes after this one.
 */
export const listen = Effect.fnUntraced(function* (
  listener: RequestListener,
  { address, free, isHarmless, refusal, takesAnyHost }: Options
): Effect.fn.Return<string, CannotRun, Scope.Scope> {
  // A server without a listener for upgrades answers a request that offers one, as Java's do, like any other.
  const server = createServer((request, response) => {
    const reason = refusalOf(request, address.host, takesAnyHost)
    if (!server.listening) {
      sendJson(response, 503, stopping, { connection: "close" })
    } else if (reason !== undefined && isHarmless?.(request) !== true) {
      sendJson(response, 403, refusal(reason))
    } else {
      listener(request, response)
    }
  })
  const start = Effect.callback<void, Error>((resume) => {
    server.once("error", (error) => resume(Effect.fail(error))).listen(address, () => resume(Effect.void))
  })
  // Closing does not wait for open connections, because a client that watches an event stream never closes its own.
  yield* Effect.acquireRelease(
    Effect.catch(start, (error) => cannotRun(`port ${address.port} of ${address.host} ${problemOf(error, free)}`)),
    () => Effect.sync(() => server.close())
  )
  const { address: ip, port } = server.address() as Net.AddressInfo
  return `http://${Net.isIPv6(ip) ? `[${ip}]` : ip}:${port}`
})

/** The listener that lets Effect's router answer requests. Closing the scope interrupts those that still run. */
export const ofRoutes = Effect.fnUntraced(
  function* <A, E, R>(routes: Layer.Layer<A, E, R>) {
    const app = yield* HttpRouter.toHttpEffect(routes)
    const handle = yield* NodeHttpServer.makeHandler(app, { scope: yield* Scope.fork(yield* Effect.scope, "parallel") })
    const listener: RequestListener = (request, response) => handle(request, response.setHeaders(protectingMap))
    return listener
  },
  // The server would otherwise make a span for every request, which nothing reads.
  Effect.provideService(References.TracerEnabled, false)
)

export const sendJson = (response: ServerResponse, status: number, text: string, headers?: object): void => {
  const length = Buffer.byteLength(text)
  response.writeHead(status, {
    ...protecting,
    "content-type": "application/json",
    "content-length": length,
    ...headers
  })
  response.end(text)
}

/** The size of the longest body of a request that a server reads. */
export const maxBodySize = ByteSize.mebibytes(1)

/** Whether an address can be reached only from this machine. */
export const isLocal = (host: string): boolean => /^(127\.[\d.]+|::1|localhost)$/.test(host)

/** These headers prevent pages of other sites from embedding a response. */
const protecting = {
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff"
}

const protectingMap = new Map(Object.entries(protecting))

const stopping = JSON.stringify(new TemporarilyUnavailable({ text: "this server is stopping" }), ["code", "text"])

const problemOf = (error: Error, free: string): string =>
  Predicate.hasProperty(error, "code") && error.code === "EADDRINUSE"
    ? `is in use; ${free} picks a free port`
    : `cannot be used: ${describeErrno(error) ?? String(error)}`
