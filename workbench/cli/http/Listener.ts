/** Listens for HTTP requests on a port of this machine, and rejects requests from pages of other sites. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { ByteSize, Effect, Layer, Predicate } from "effect"
import { HttpRouter, HttpServer, HttpServerRequest, HttpServerResponse, type Headers } from "effect/http"
import { createServer } from "node:http"
import * as Net from "node:net"
import { describeErrno } from "../../../src/services/storage/Files.ts"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"

/**
 * Serves routes, and calls `announce` with the URL once the server accepts requests. Fails with `CannotRun` if the port
 * is taken. The message names `free`, the flag that finds a free port.
 */
export const serve = <A, E, R>(
  routes: Layer.Layer<A, E, R>,
  { host, port }: HttpAddress,
  free: string,
  announce: (url: string) => Effect.Effect<void>
) =>
  Layer.effectDiscard(HttpServer.HttpServer.use(({ address }) => announce(HttpServer.formatAddress(address)))).pipe(
    Layer.provide(HttpRouter.serve(Layer.merge(routes, access(host)), { disableListenLog: true, disableLogger: true })),
    Layer.provide(listen(host, port, free))
  )

/** The size of the longest body of a request that a server reads. */
export const maxBodySize = ByteSize.mebibytes(1)

/** Whether an address can be reached only from this machine. */
export const isLocal = (host: string): boolean => /^(127\.[\d.]+|::1|localhost)$/.test(host)

/**
 * A server that closes connections until its request handler is installed, shortly after it begins to listen. A browser
 * then retries, whereas it would wait forever for an answer.
 */
const makeServer = () => {
  const server = createServer()
  return server.on("request", ({ socket }) => {
    if (server.listenerCount("request") === 1) {
      socket.destroy()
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
 * Prevents pages of other sites from reading data, changing something or embedding responses. The server has no
 * passwords, so it must distinguish its own pages from others in the same browser:
 *
 * - DNS rebinding: a page of `evil.example`, whose name was changed to resolve to 127.0.0.1, could read all runs. Its
 *   requests still have `evil.example` as the host. Addresses are safe, since no name is resolved for them.
 * - Cross-site request forgery: any page can send a request that changes something. Browsers report its origin.
 */
const access = (listensOn: string) =>
  HttpRouter.middleware(
    (handler) =>
      Effect.gen(function* () {
        const { headers, method } = yield* HttpServerRequest.HttpServerRequest
        if (!isOwnHost(headers["host"], listensOn)) {
          return refused("This server only accepts requests for an IP address, localhost, or its configured host name.")
        }
        if (method !== "GET" && method !== "HEAD" && isForeign(headers)) {
          return refused("Only this server's own pages may make changes.")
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

const refused = (error: string) => HttpServerResponse.jsonUnsafe({ error }, { status: 403 })
