/** Serves a store of runs over HTTP. */
import * as NodeHttpServer from "@effect/platform-node/NodeHttpServer"
import { Console, Effect, ErrorReporter, FileSystem, Layer } from "effect"
import { prepareFolder, remark } from "../../output/Output.ts"
import { HttpRouter, HttpServerResponse } from "effect/http"
import * as Crypto from "node:crypto"
import { fileURLToPath } from "node:url"
import * as Listener from "../../http/Listener.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import * as RunFiles from "./RunFiles.ts"
import * as StoredRuns from "./StoredRuns.ts"
import { Store } from "./Store.ts"
import * as SweepApi from "./SweepApi.ts"
import * as TestApi from "./TestApi.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Prints the errors of requests on stderr, since the client receives no details. */
const reporter = ErrorReporter.make(({ error, fiber }) =>
  fiber.getRef(Console.Console).error(`glomers: ${error.stack ?? error.message}`)
)

const access = { free: "--port 0", takesAnyHost: false, refusal: (error: string) => JSON.stringify({ error }) }

/** Serves until interrupted. Fails with `CannotRun` if the store does not exist or the port is taken. */
export const serveStore = Effect.fn("serveStore")(
  function* ({ host, port, store }: Input<typeof parameters>) {
    // The default store is created if necessary, since the page can start the first run.
    yield* store === "store" ? prepareFolder(store) : Effect.void
    const isLocal = Listener.isLocal(host)
    const routes = Layer.mergeAll(appPage, StoredRuns.api, SweepApi.layer, TestApi.layer(isLocal), RunFiles.layer)
    const listener = yield* Listener.ofRoutes(Layer.provide(routes, Store.layer(store)))
    const url = yield* Listener.listen(listener, { ...access, address: { host, port } })
    yield* Console.log(`${url} shows the runs in ${store}. Ctrl-C ends it.`)
    yield* remark(isLocal ? [] : ["warning: anyone who can reach this machine can view runs and start tests."])
    return yield* Effect.never
  },
  Effect.scoped,
  Effect.provide([NodeHttpServer.layerHttpServices, ErrorReporter.layer([reporter])])
)

/**
 * Serves the page that shows runs: a single file for all addresses, which loads only data. Fails with `CannotRun` if
 * the program runs from its sources, where the page is not built.
 */
const appPage = HttpRouter.use(
  Effect.fnUntraced(function* (router) {
    const fileSystem = yield* FileSystem.FileSystem
    const html = yield* fileSystem
      .readFileString(fileURLToPath(new URL("runs.html", import.meta.url)))
      .pipe(Effect.mapError(() => cannotRun("the page is missing: run npm run build")))
    const page = HttpServerResponse.setHeader(HttpServerResponse.html(html), "Content-Security-Policy", policyOf(html))
    // Browsers request the icon for every file, and treat the files of runs as another origin.
    const icon = HttpServerResponse.empty({ headers: { "Cross-Origin-Resource-Policy": "cross-origin" } })
    yield* router.add("GET", "/favicon.ico", icon)
    yield* Effect.forEach(["/", "/run", "/compare", "/new", "/sweeps", "/sweep"] as const, (path) =>
      router.add("GET", path, page)
    )
  })
)

/** Allows only the scripts and styles of the page itself, and only files of runs in frames. */
const policyOf = (html: string): string => {
  const hashes = (element: string) =>
    Array.from(
      html.matchAll(new RegExp(`<${element}[^>]*>([^]*?)</${element}>`, "g")),
      ([, text]) => `'sha256-${Crypto.hash("sha256", text!, "base64")}'`
    ).join(" ")
  return [
    "default-src 'none'",
    `script-src ${hashes("script")}`,
    `style-src ${hashes("style")}`,
    "connect-src 'self'",
    "frame-src 'self'",
    "img-src data:",
    "font-src data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'"
  ].join("; ")
}
