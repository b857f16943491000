/** What the client reports if a server fails. */
import { readFileSync } from "node:fs"
import { createServer, type ServerResponse } from "node:http"
import * as Https from "node:https"
import * as Net from "node:net"
import { getCACertificates, setDefaultCACertificates } from "node:tls"
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { FetchHttpClient, HttpClient, HttpClientRequest } from "effect/http"
import { RpcClient } from "../../../../src/client.ts"
import { Counter } from "../../../../src/protocol.ts"
import * as Ports from "../../../testbed/Ports.ts"

/** Listens until the scope closes, and returns the port. */
const listen = Effect.fnUntraced(function* (server: Net.Server) {
  const sockets: Array<Net.Socket> = []
  server.on("connection", (socket) => sockets.push(socket.on("error", () => {})))
  yield* Effect.callback((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => (server.close(), sockets.forEach((socket) => socket.destroy()))))
  return (server.address() as Net.AddressInfo).port
})

/** Starts a server. Returns its URL, and the paths of its requests. */
const serve = Effect.fnUntraced(function* (answer: (response: ServerResponse) => unknown) {
  const paths: Array<string | undefined> = []
  const server = createServer((request, response) => (paths.push(request.url), answer(response)))
  return { paths, url: `http://127.0.0.1:${yield* listen(server)}` }
})

const json = (status: number, body: object) => (response: ServerResponse) =>
  response.writeHead(status).end(JSON.stringify(body))

const redirect = (status: number) => (response: ServerResponse) =>
  response.writeHead(status, { location: "/sorry" }).end()

const pem = (name: string) => readFileSync(`${import.meta.dirname}/../../support/nats/certificates/${name}`, "utf8")
const identity = { key: pem("server.key"), cert: pem("ip-only.pem") }

const trustingTestAuthorities = Effect.acquireRelease(
  Effect.sync(() => {
    const before = getCACertificates()
    setDefaultCACertificates(pem("both-authorities.pem").match(/-+BEGIN[^]*?END CERTIFICATE-+/g)!)
    return before
  }),
  (before) => Effect.sync(() => setDefaultCACertificates(before))
)

const failedHandshakes: ReadonlyArray<readonly [string, reason: RegExp, () => Net.Server]> = [
  ["does not speak TLS", /wrong version number/, () => createServer()],
  ["closes the connection", /before secure TLS/, () => Net.createServer((socket) => socket.resume().end())],
  ["has an unknown authority", /unable to verify/, () => Https.createServer({ ...identity, cert: pem("server.pem") })],
  ["has another name", /altnames/, () => Https.createServer({ ...identity, cert: pem("name-only.pem") })],
  ["wants a certificate", /certificate required/, () => Https.createServer({ ...identity, requestCert: true })],
  ["has no certificate", /handshake failure/, () => Https.createServer({})],
  [
    "is too old",
    /protocol version/,
    () => Https.createServer({ ...identity, minVersion: "TLSv1", maxVersion: "TLSv1" })
  ]
]

const faults: ReadonlyArray<readonly [string, string, (response: ServerResponse) => unknown]> = [
  ["no reply", "Timeout", () => {}],
  ["half a reply", "Timeout", (response) => response.write('{"value":')],
  ["a closed connection", "Crash", (response) => response.destroy()],
  ["a reply that is cut off", "Crash", (response) => response.write('{"value":', () => response.destroy())],
  ["a reply that is not JSON", "Crash", (response) => response.end("<html>")],
  ["a reply without its field", "Crash", (response) => response.end("{}")],
  ["the 503 of a proxy", "Crash", (response) => response.writeHead(503).end("Service Unavailable")],
  ["a gateway's error with a code", "Crash", json(503, { code: 14, message: "upstream reset" })],
  ["a code with its status, but without a text", "Crash", json(503, { code: 11 })],
  ["a code and a text with another status", "Crash", json(503, { code: 14, text: "upstream reset" })],
  ["a code with the status of another refusal", "Crash", json(413, { code: 10, text: "no" })],
  ...[301, 302, 303, 307, 308].map((status) => [`the redirect ${status}`, "Crash", redirect(status)] as const)
]

const clientOf = (url: string, timeout?: number) => RpcClient.make(Counter, url, { timeout })

const layers = {
  fetch: FetchHttpClient.layer,
  "node:http": NodeHttpClient.layerNodeHttp,
  undici: NodeHttpClient.layerUndici
}

describe.each(Object.entries(layers))("RpcClient on %s", (_, layer) => {
  it.live.each(faults)("takes %s for an unknown outcome, and does not call again", ([, tag, answer]) =>
    Effect.gen(function* () {
      const { paths, url } = yield* serve(answer)
      const error = yield* Effect.flip((yield* clientOf(`${url}/api/`, tag === "Timeout" ? 2_000 : undefined)).read({}))
      assert.deepStrictEqual([error._tag, error.definite, paths], [tag, false, ["/api/read"]])
    }).pipe(Effect.provide(layer))
  )

  it.live.each(["127.0.0.1", "localhost"])("knows that a connection which %s refuses had no effect", (host) =>
    Effect.gen(function* () {
      const [port] = yield* Ports.reserve(1)
      const error = yield* Effect.flip((yield* clientOf(`http://${host}:${port}`)).read({}))
      assert.deepStrictEqual([error._tag, error.definite], ["TemporarilyUnavailable", true])
    }).pipe(Effect.provide(layer))
  )

  it.live.each([
    [403, 10],
    [404, 10],
    [413, 12],
    [404, 20]
  ] as const)("takes the status and code %j for a node's definite error", ([status, code]) =>
    Effect.gen(function* () {
      const { url } = yield* serve(json(status, { code, text: "no" }))
      assert.deepInclude(yield* Effect.flip((yield* clientOf(url)).read({})), { code, text: "no", definite: true })
    }).pipe(Effect.provide(layer))
  )

  it.live.each([401, 403])("says that a proxy which answers %s asks for a login", (status) =>
    Effect.gen(function* () {
      const { url } = yield* serve((response) => response.writeHead(status, { "www-authenticate": "Basic" }).end("No"))
      assert.match((yield* Effect.flip((yield* clientOf(url)).read({}))).text, /asks for a login.*status 40/)
    }).pipe(Effect.provide(layer))
  )

  it.live.each(failedHandshakes)(
    "knows that a call had no effect if the server of an https URL %s",
    ([, reason, make]) =>
      Effect.gen(function* () {
        yield* trustingTestAuthorities
        const error = yield* Effect.flip((yield* clientOf(`https://127.0.0.1:${yield* listen(make())}`)).read({}))
        assert.strictEqual(error._tag, "TemporarilyUnavailable", error.text)
        assert.match(error.text, reason)
      }).pipe(Effect.provide(layer))
  )

  it.live.each(["TLSv1.2", "TLSv1.3"] as const)(
    "takes plain text after a request over %s for an unknown outcome",
    (maxVersion) =>
      Effect.gen(function* () {
        yield* trustingTestAuthorities
        const server = Https.createServer({ ...identity, maxVersion })
        const port = yield* listen(server)
        const proxy = Net.createServer((socket) => {
          socket.pipe(Net.connect(port, "127.0.0.1").on("error", () => {})).pipe(socket)
          server.on("request", () => socket.write("HTTP/1.1 502 Bad Gateway\r\n\r\n"))
        })
        const error = yield* Effect.flip((yield* clientOf(`https://127.0.0.1:${yield* listen(proxy)}`)).read({}))
        assert.strictEqual(error._tag, "Crash", error.text)
      }).pipe(Effect.provide(layer))
  )

  const repeating = {
    "retries a call that a node has begun": [
      HttpClient.retryTransient({ times: 1 }),
      (response: ServerResponse) => response.destroy()
    ],
    "retries within a timeout": [
      (http) => http.pipe(HttpClient.retryTransient({ times: 1 }), HttpClient.timeout("1 minute")),
      json(504, { code: 0, text: "late" })
    ],
    "follows a redirect": [HttpClient.followRedirects(), redirect(302)],
    "follows a redirect to the same URL": [
      HttpClient.followRedirects(),
      (response: ServerResponse) => response.writeHead(307, { location: "/add" }).end()
    ]
  } as const

  it.live.each(Object.entries(repeating))("takes no refusal for definite if its HTTP client %s", ([, [adapt, first]]) =>
    Effect.gen(function* () {
      const other = yield* serve(json(200, { value: 7 }))
      for (const isServerGone of [false, true]) {
        let count = 0
        const server = createServer((_, response) => {
          response.setHeader("connection", "close")
          void (++count === 1 ? first(response) : json(409, { code: 22, text: "no" })(response))
          void (isServerGone && server.close())
        })
        const urls = [`http://127.0.0.1:${yield* listen(server)}`, other.url]
        const client = yield* Effect.updateService(RpcClient.make(Counter, urls), HttpClient.HttpClient, adapt)
        const error = yield* Effect.flip(client.add({ delta: 1 }))
        assert.match(`${error._tag} ${error.text}`, /^Crash .* more than once/)
      }
      assert.isEmpty(other.paths)
    }).pipe(Effect.provide(layer))
  )

  it.live("passes a refusal on if an HTTP client that could repeat the call has sent it once", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(json(409, { code: 22, text: "no" }))
      const client = yield* Effect.updateService(clientOf(url), HttpClient.HttpClient, (http) =>
        http.pipe(
          HttpClient.mapRequest(HttpClientRequest.setUrlParam("key", "1")),
          HttpClient.followRedirects(),
          HttpClient.retryTransient({ times: 1 }),
          (inner) => HttpClient.make((request) => inner.execute(HttpClientRequest.setUrlParam(request, "more", "2")))
        )
      )
      assert.strictEqual((yield* Effect.flip(client.read({})))._tag, "PreconditionFailed")
    }).pipe(Effect.provide(layer))
  )

  it.live("sends no request that does not fit its schema", () =>
    Effect.gen(function* () {
      const { paths, url } = yield* serve((response) => response.end("{}"))
      const error = yield* Effect.flip((yield* clientOf(url)).add({ delta: 0.5 }))
      assert.deepStrictEqual([error._tag, paths], ["MalformedRequest", []])
    }).pipe(Effect.provide(layer))
  )
})

describe("RpcClient", () => {
  it.live("knows that a call had no effect after the HTTP client's timeout for connecting", () =>
    Effect.gen(function* () {
      const port = yield* listen(Net.createServer())
      const error = yield* Effect.flip((yield* clientOf(`https://127.0.0.1:${port}`)).read({}))
      assert.match(`${error._tag} ${error.text}`, /^TemporarilyUnavailable .*Connect Timeout/)
    }).pipe(
      Effect.provide(
        Layer.provide(
          NodeHttpClient.layerUndiciNoDispatcher,
          NodeHttpClient.layerDispatcherOptions({ connectTimeout: 50 })
        )
      )
    )
  )

  it.live("keeps the fetch, the options and the login of its HTTP client", () =>
    Effect.gen(function* () {
      const seen: Array<RequestInit> = []
      const own = Layer.provide(FetchHttpClient.layer, [
        Layer.succeed(FetchHttpClient.RequestInit, { headers: { tenant: "a" }, redirect: "follow" }),
        Layer.succeed(FetchHttpClient.Fetch, async (_, init) => (seen.push(init!), Response.json({ value: 7 })))
      ])
      const client = yield* clientOf((yield* serve(json(200, { value: 0 }))).url).pipe(
        Effect.updateService(HttpClient.HttpClient, HttpClient.mapRequest(HttpClientRequest.bearerToken("t"))),
        Effect.provide(own)
      )
      assert.deepStrictEqual(yield* client.read({}), { value: 7 })
      assert.strictEqual(seen[0]!.redirect, "manual")
      assert.include(seen[0]!.headers, { tenant: "a", authorization: "Bearer t" })
    })
  )
})
