import { assert, describe, it } from "@effect/vitest"
import { Console, Effect, Fiber, FileSystem, Option, Result, Schema } from "effect"
import { TestClock } from "effect/testing"
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import { json } from "node:stream/consumers"
import * as Otlp from "../../../cli/output/Otlp.ts"
import * as Ports from "../../../testbed/Ports.ts"
import { describeProgram } from "../../support/cli/Bundle.ts"
import { run } from "../../support/cli/Process.ts"

const Span = Schema.Struct({
  traceId: Schema.String.check(Schema.isPattern(/^[\da-f]{32}$/)),
  spanId: Schema.String.check(Schema.isPattern(/^[\da-f]{16}$/)),
  parentSpanId: Schema.optionalKey(Schema.String),
  name: Schema.String,
  startTimeUnixNano: Schema.BigIntFromString,
  endTimeUnixNano: Schema.BigIntFromString
})

/**
 * The fields of `ExportTraceServiceRequest` that the tests check, see
 * https://github.com/open-telemetry/opentelemetry-proto.
 */
const Request = Schema.Struct({
  resourceSpans: Schema.Array(
    Schema.Struct({
      resource: Schema.Struct({
        attributes: Schema.Array(Schema.Struct({ key: Schema.String, value: Schema.Unknown }))
      }),
      scopeSpans: Schema.Array(Schema.Struct({ spans: Schema.Array(Span) }))
    })
  )
})

/** A collector that keeps the traces it receives. It replies with `statuses` in turn, and repeats the last. */
const collector = Effect.fnUntraced(function* (statuses = [200], answer: object = {}) {
  const requests: Array<typeof Request.Type> = []
  const server = yield* Effect.acquireRelease(
    Effect.callback<ReturnType<typeof createServer>>((resume) => {
      const server = createServer((request, response) => {
        const status = statuses.length > 1 && request.method === "POST" ? statuses.shift()! : statuses[0]!
        if (request.method !== "POST") {
          response.writeHead(status === 200 ? 405 : status).end()
          return
        }
        void json(request).then((body) => {
          requests.push(Schema.decodeUnknownSync(Request)(body))
          response.writeHead(request.url === "/v1/traces" ? status : 404).end(JSON.stringify(answer))
        })
      })
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => server.close())
  )
  return { requests, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
})

/** Sends a run without messages. Returns the error, if any, and the output. */
const send = Effect.fnUntraced(function* (url: string) {
  const printed: Array<unknown> = []
  const sent = Otlp.send(`${url}/v1/traces`, "a run", []).pipe(
    Effect.provideService(
      Console.Console,
      Object.assign(Object.create(console), { error: (text: unknown) => printed.push(text) })
    )
  )
  const outcome = yield* Effect.result(sent)
  return { error: Result.isFailure(outcome) ? outcome.failure.text : undefined, printed }
})

describe("Otlp", () => {
  it.live("retries a request only after the errors that OTLP lists as retryable", () =>
    Effect.gen(function* () {
      for (const status of [408, 500]) {
        const { requests, url } = yield* collector([status])
        assert.match((yield* send(url)).error ?? "", new RegExp(`it answered with status ${status}$`))
        assert.lengthOf(requests, 1)
      }
      const { requests, url } = yield* collector([429, 503, 200])
      assert.deepStrictEqual(yield* send(url), { error: undefined, printed: [] })
      assert.lengthOf(requests, 3)
    })
  )

  it.live("reports the spans that the collector has rejected", () =>
    Effect.gen(function* () {
      const { url } = yield* collector([200], { partialSuccess: { rejectedSpans: "1", errorMessage: "too old" } })
      const { error, printed } = yield* send(url)
      assert.strictEqual(error, undefined)
      assert.deepStrictEqual(printed, [`glomers: --otlp: ${url}/v1/traces rejected 1 spans: too old`])
    })
  )

  it.live("checks for a collector without sending any data", () =>
    Effect.gen(function* () {
      const { requests, url } = yield* collector()
      yield* Otlp.prepare(`${url}/v1/traces`)
      assert.lengthOf(requests, 0)
    })
  )

  it.effect("gives up after ten seconds without an answer", () =>
    Effect.gen(function* () {
      const server = yield* Effect.acquireRelease(
        Effect.callback<Server>((resume) => {
          const server = createServer(() => undefined)
          server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
        }),
        (server) => Effect.sync(() => (server.closeAllConnections(), server.close()))
      )
      const asked = yield* Effect.forkChild(
        Effect.flip(Otlp.prepare(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)),
        { startImmediately: true }
      )
      yield* TestClock.adjust("10 seconds")
      assert.match((yield* Fiber.join(asked)).text, /does not accept traces: no answer in 10 s$/)
    })
  )
})

const test = Effect.fnUntraced(function* (url: string) {
  const out = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
  return yield* run(["test", "4", "--latency", "10", "--time-limit", "12", "--out", out, "--otlp", url])
})

describeProgram("--otlp", (it) => {
  it.effect("sends a run as one trace that links a client's request to the node's calls to its store", () =>
    Effect.gen(function* () {
      const { requests, url } = yield* collector()
      const { code } = yield* test(url)
      assert.strictEqual(code, 0)
      const spans = requests.flatMap(({ resourceSpans }) =>
        resourceSpans.flatMap(({ resource, scopeSpans }) => {
          const service = resource.attributes.find(({ key }) => key === "service.name")?.value
          return scopeSpans.flatMap(({ spans }) => spans.map((span) => ({ span, service })))
        })
      )
      // The spans do not fit into one request.
      assert.isAbove(spans.length, 3000)
      assert.strictEqual(new Set(spans.map(({ span }) => span.traceId)).size, 1)
      const largest = requests.map(({ resourceSpans }) =>
        resourceSpans.reduce((sum, { scopeSpans }) => sum + scopeSpans[0]!.spans.length, 0)
      )
      assert.isAtMost(Math.max(...largest), 2000)

      const byId = new Map(spans.map((each) => [each.span.spanId, each]))
      const wayTo = (each: (typeof spans)[number]): ReadonlyArray<string> => {
        const parent = Option.fromUndefinedOr(byId.get(each.span.parentSpanId ?? ""))
        const { stringValue } = each.service as { readonly stringValue: string }
        return [...Option.match(parent, { onNone: () => [], onSome: wayTo }), `${stringValue} ${each.span.name}`]
      }
      const ways = new Set(spans.map((each) => wayTo(each).slice(1).join(" → ")))
      assert.include([...ways], "clients add → n0 add → n0 cas → seq-kv cas")
      for (const { span } of spans) {
        const parent = byId.get(span.parentSpanId ?? "")?.span ?? span
        assert.isTrue(
          span.startTimeUnixNano >= parent.startTimeUnixNano && span.endTimeUnixNano >= span.startTimeUnixNano
        )
      }
    })
  )

  it.effect("reports a missing collector, or the collector's error, before the run", () =>
    Effect.gen(function* () {
      const [unused] = yield* Ports.reserve(1)
      const refused = yield* test(`http://127.0.0.1:${unused}`)
      assert.match(
        refused.stderr,
        /^glomers: --otlp: http:\S+\/v1\/traces does not accept traces: connection refused \(ECONNREFUSED\)\n$/
      )
      assert.deepStrictEqual([refused.code, refused.stdout], [2, ""])
      const { url } = yield* collector([403])
      assert.match((yield* test(url)).stderr, /does not accept traces: it answered with status 403\n$/)
    })
  )
})
