/**
 * Sends the messages of a run as one trace to a collector that speaks OTLP over HTTP, such as Jaeger or Grafana Tempo.
 */
import { Array, Clock, Console, Effect, Option, Random, Schedule, Schema } from "effect"
import { FetchHttpClient, HttpClient, type HttpClientError, HttpClientRequest } from "effect/http"
import { OtlpResource, OtlpSerialization, type OtlpTracer } from "effect/observability"
import { excerpt } from "../../../src/protocol/Text.ts"
import { describeErrno } from "../../../src/services/storage/Files.ts"
import { decode } from "../../data/Bodies.ts"
import { truncate } from "../../data/DisplayText.ts"
import * as Spans from "../../record/Spans.ts"
import type { Journal } from "../../record/Journal.ts"
import { isClient } from "../../record/isClient.ts"
import { type CannotRun, cannotRun } from "../../plan/CannotRun.ts"

/**
 * Checks that a collector answers, so `CannotRun` is reported before the run. Sends no data: most collectors reply that
 * they only accept POST requests.
 */
export const prepare = (url: string): Effect.Effect<void, CannotRun> =>
  within(
    url,
    Effect.gen(function* () {
      const { status } = yield* (yield* HttpClient.HttpClient).execute(HttpClientRequest.get(url))
      return yield* [401, 403, 404].includes(status) ? refusedWith(url, status) : Effect.void
    })
  )

/**
 * Sends all messages as children of one span for the whole run, which is named by `title`. To the collector, each node
 * and each of Maelstrom's services is a service, and all clients together form one service. Times are shifted so that
 * the run has just ended, because collectors show the last hour.
 */
export const send = Effect.fn("Otlp.send")(function* (url: string, title: string, journal: Journal) {
  const now = BigInt(yield* Clock.currentTimeMillis) * 1_000_000n
  const [first, last] = [journal[0]?.timeNanos ?? 0, journal.at(-1)?.timeNanos ?? 0]
  const at = (nanos: number) => String(now - BigInt(Math.round(last - nanos)))
  // The time alone is not unique: many runs may end in the same millisecond.
  const traceId = identifier((now << 32n) + BigInt(yield* Random.nextIntBetween(0, 2 ** 32 - 1)), 32)
  const spans = Spans.make(journal)
  /** The span of the run. All others have numbers from 2 on. */
  const run: Encoded = {
    traceId,
    spanId: identifier(1n, 16),
    parentSpanId: undefined,
    name: title,
    kind: 1,
    startTimeUnixNano: at(first),
    endTimeUnixNano: at(last),
    attributes: [],
    status: { code: 0 },
    events: [],
    links: [],
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0
  }
  const encoded = ({ from, kind, message, parent = -1, problem, to }: Spans.Span, index: number): Encoded => ({
    ...run,
    spanId: identifier(BigInt(index + 2), 16),
    parentSpanId: identifier(BigInt(parent + 2), 16),
    name: decode(message.body).name,
    kind: kinds[kind],
    startTimeUnixNano: at(from),
    endTimeUnixNano: at(to),
    attributes: OtlpResource.entriesToAttributes([
      ["src", message.src],
      ["dest", message.dest],
      ["body", truncate(JSON.stringify(message.body), bodyLength)]
    ]),
    status: problem === undefined ? run.status : { code: 2, message: problem }
  })
  yield* post(url, [traceOf("glomers", [run])])
  for (let begin = 0; begin < spans.length; begin += batch) {
    const part = spans.slice(begin, begin + batch).map((span, index) => ({ span, index: begin + index }))
    const services = Map.groupBy(part, ({ span: { place } }) => (isClient(place) ? "clients" : place))
    const encode = ({ index, span }: (typeof part)[number]) => encoded(span, index)
    const traces = Array.fromIterable(services).map(([name, all]) => traceOf(name, all.map(encode)))
    yield* post(url, traces)
  }
})

type Traces = OtlpTracer.TraceData["resourceSpans"]
type Encoded = Traces[number]["scopeSpans"][number]["spans"][number]

/** The number of spans in a request, and the maximum length of a message's body in a span. */
const batch = 2000
const bodyLength = 400

/** `SpanKind` of https://github.com/open-telemetry/opentelemetry-proto. */
const kinds = { server: 2, client: 3, producer: 4, consumer: 5 } as const

const identifier = (number: bigint, digits: number): string => number.toString(16).padStart(digits, "0")

const traceOf = (serviceName: string, spans: Array<Encoded>): Traces[number] => ({
  resource: OtlpResource.make({ serviceName }),
  scopeSpans: [{ scope: { name: "glomers" }, spans }]
})

/**
 * Posts traces. Repeats the request only after the errors that the specification of OTLP lists, and reports spans that
 * the collector rejected.
 */
const post = (url: string, resourceSpans: Traces): Effect.Effect<void, CannotRun> =>
  within(
    url,
    Effect.gen(function* () {
      const { traces } = yield* OtlpSerialization.OtlpSerialization
      const client = (yield* HttpClient.HttpClient).pipe(
        HttpClient.transformResponse(
          Effect.tap(({ status }) => (status === 408 || status === 500 ? refusedWith(url, status) : Effect.void))
        ),
        HttpClient.filterStatusOk,
        HttpClient.retryTransient({ schedule: Schedule.exponential("200 millis"), times: 3 })
      )
      const request = HttpClientRequest.post(url).pipe(HttpClientRequest.setBody(traces({ resourceSpans })))
      const answer = decodeAnswer(yield* (yield* client.execute(request)).text)
      const { errorMessage = "", rejectedSpans = 0 } = Option.isSome(answer) ? answer.value.partialSuccess : {}
      if (Number(rejectedSpans) > 0 || errorMessage !== "") {
        yield* Console.error(`glomers: --otlp: ${url} rejected ${rejectedSpans} spans: ${excerpt(errorMessage)}`)
      }
    })
  )

/** A collector's response if it rejects spans, or has a warning. JSON has 64-bit integers as strings. */
const Answer = Schema.Struct({
  partialSuccess: Schema.Struct({
    rejectedSpans: Schema.optionalKey(Schema.Union([Schema.String, Schema.Number])),
    errorMessage: Schema.optionalKey(Schema.String)
  })
})
const decodeAnswer = Schema.decodeOption(Schema.fromJsonString(Answer))

/** Talks to a collector for at most ten seconds, the default of OpenTelemetry's exporters. */
const within = <A>(
  url: string,
  effect: Effect.Effect<
    A,
    CannotRun | HttpClientError.HttpClientError,
    HttpClient.HttpClient | OtlpSerialization.OtlpSerialization
  >
): Effect.Effect<A, CannotRun> =>
  effect.pipe(
    Effect.mapError((error) => (error._tag === "CannotRun" ? error : takesNone(url, describe(error)))),
    Effect.timeoutOrElse({ duration: "10 seconds", orElse: () => Effect.fail(takesNone(url, "no answer in 10 s")) }),
    Effect.provide([FetchHttpClient.layer, OtlpSerialization.layerJson])
  )

const takesNone = (url: string, reason: string) => cannotRun(`--otlp: ${url} does not accept traces: ${reason}`)

const refusedWith = (url: string, status: number) => Effect.fail(takesNone(url, `it answered with status ${status}`))

/** The status of the response, or else the error of the operating system, which `fetch` hides two causes deep. */
const describe = ({ message, reason }: HttpClientError.HttpClientError): string => {
  if (reason._tag === "StatusCodeError") {
    return `it answered with status ${reason.response.status}`
  }
  const refused = [reason.cause].flatMap((cause) => (cause instanceof Error ? [cause, cause.cause] : []))
  const first = refused.flatMap((cause) =>
    cause instanceof AggregateError ? (cause.errors as Array<unknown>) : [cause]
  )
  return first.map(describeErrno).find((words) => words !== undefined) ?? message
}
