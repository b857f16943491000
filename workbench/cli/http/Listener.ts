/** Listens for HTTP requests on a port of this machine, and rejects requests from pages of other sites. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { ByteSize, Effect, Layer, Predicate, References } from "effect"
import { HttpRouter, HttpServer, HttpServerRequest, HttpServerResponse, type Headers } from "effect/http"
import { createServer } from "node:http"
import * as Net from "node:net"
import { TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { describeErrno } from "../../../src/services/storage/Files.ts"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"

/** Which requests a server takes, and how it refuses the others. */
export interface Access {
  /** Whether a program may change something under any host name, such as that of a container or a proxy. */
  readonly takesAnyHost: boolean
  readonly refuse: (reason: string) => HttpServerResponse.HttpServerResponse
}

/**
 * Serves routes, and calls `announce` with the URL once the server accepts requests. Fails with `CannotRun` if the port
 * is taken. The message names `free`, the flag that finds a free port.
 */
export const serve = <A, E, R>(
  routes: Layer.Layer<A, E, R>,
  { host, port }: HttpAddress,
  access: Access,
  free: string,
  announce: (url: string) => Effect.Effect<void>
) =>
  Layer.effectDiscard(HttpServer.HttpServer.use(({ address }) => announce(HttpServer.formatAddress(address)))).pipe(
    Layer.provide(
      HttpRouter.serve(Layer.merge(routes, guard(host, access)), { disableListenLog: true, disableLogger: true })
    ),
    Layer.provide(listen(host, port, free)),
    // The server would otherwise make a span for every request, which nothing reads.
    Layer.provide(Layer.succeed(References.TracerEnabled, false))
  )

/** The size of the longest body of a request that a server reads. */
export const maxBodySize = ByteSize.mebibytes(1)

/** Whether an address can be reached only from this machine. */
export const isLocal = (host: string): boolean => /^(127\.[\d.]+|::1|localhost)$/.test(host)

/**
 * A server that refuses requests while it has no handler for them: shortly after it begins to listen, and on its open
 * connections while it stops. Its only listeners are then this one and Effect's fallback, which leaves it the answer.
 */
const makeServer = () => {
  // Effect listens for upgrades, and would close the connection of a client that offers one, such as Java's.
  const server = createServer({ shouldUpgradeCallback: () => false })
  return server.on("request", (_, response) => {
    if (server.listenerCount("request") <= 2) {
      const { code, text } = new TemporarilyUnavailable({ text: "this server is starting or stopping" })
      response.writeHead(503, { "content-type": "application/json", connection: "close" })
      response.end(JSON.stringify({ code, text }))
    }
  })
}

const listen = (host: string, port: number, free: string) =>
  // Without a grace period: a client that watches an event stream never closes its connection.
  NodeHttpServer.layer(makeServer, { host, port, gracefulShutdownTimeout: 0 }).pipe(
    Layer.catchTag("ServeError", ({ cause }) => {
      const isTaken = Predicate.hasProperty(cause, "code") && cause.code === "EADDRINUSE"
      const problem = isTaken
        ? `is in use; ${free} picks a free port`
        : `cannot be used: ${describeErrno(cause) ?? String(cause)}`
      return Layer.effectContext<unknown, CannotRun, never>(cannotRun(`port ${port} of ${host} ${problem}`))
    })
  )

/** Whether a `Host` header names this server: an address, `localhost`, or the name that it was told to listen on. */
export const isOwnHost = (header: string | undefined, listensOn: string): boolean => {
  const [, name] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::\d+)?$/i.exec(header ?? "") ?? []
  const host = name?.toLowerCase().replace(/^\[|\]$/g, "")
  return host !== undefined && (Net.isIP(host) !== 0 || host === "localhost" || host === listensOn.toLowerCase())
}

/** Whether a request was sent by a page of another site. Programs other than browsers send no origin. */
export const isForeign = ({ host, origin, "sec-fetch-site": site }: Headers.Headers): boolean =>
  (origin !== undefined && origin !== `http://${host}`) ||
  (site !== undefined && !["same-origin", "none"].includes(site))

/**
 * Why a request is refused, if it may come from a page of another site. The server has no passwords, so it must
 * distinguish its own pages from others in the same browser:
 *
 * - DNS rebinding: a page of `evil.example`, whose name was changed to resolve to 127.0.0.1, could read all runs. Its
 *   requests still have `evil.example` as the host. Addresses are safe, since no name is resolved for them.
 * - Cross-site request forgery: any page can send a request that changes something. Browsers report its origin.
 *
 * A browser need not report the origin of a `GET`. So only a request of another method, without an origin, is
 * certainly from a program.
 */
export const refusalOf = (
  { headers, method }: Pick<HttpServerRequest.HttpServerRequest, "headers" | "method">,
  listensOn: string,
  takesAnyHost: boolean
): string | undefined => {
  const isRead = method === "GET" || method === "HEAD"
  const isOfProgram = !isRead && headers["origin"] === undefined && headers["sec-fetch-site"] === undefined
  if (!(takesAnyHost && isOfProgram) && !isOwnHost(headers["host"], listensOn)) {
    const requests = takesAnyHost ? "a GET, or a browser's request," : "requests"
    return `This server only accepts ${requests} for an IP address, localhost, or its configured host name.`
  }
  return !isRead && isForeign(headers) ? "Only this server's own pages may make changes." : undefined
}

/** Prevents pages of other sites from reading data, changing something or embedding responses. */
const guard = (listensOn: string, { refuse, takesAnyHost }: Access) =>
  HttpRouter.middleware(
    (handler) =>
      Effect.gen(function* () {
        const reason = refusalOf(yield* HttpServerRequest.HttpServerRequest, listensOn, takesAnyHost)
        if (reason !== undefined) {
          return refuse(reason)
        }
        const response = yield* handler
        return HttpServerResponse.setHeaders(response, {
          "cross-origin-resource-policy": "same-origin",
          "referrer-policy": "no-referrer",
          "x-content-type-options": "nosniff",
          ...response.headers
        })
      }),
    { global: true }
  )
