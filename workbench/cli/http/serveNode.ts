/**
 * Serves the requests of a node over HTTP: `POST /send` with the fields of the request as JSON returns the
 * fields of the reply.
 */
import { Array, ByteSize, Context, Effect, Layer, Predicate, Result, Schema, Struct } from "effect"
import { HttpIncomingMessage, HttpRouter, HttpServerResponse, type HttpServerRequest } from "effect/http"
import { HttpApi, HttpApiEndpoint, HttpApiGroup, HttpApiSchema, HttpApiSwagger, OpenApi } from "effect/http-api"
import type { Challenge } from "../../../src/challenges/Challenge.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import { Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { type Payload, toJson } from "../../../src/protocol/Payload.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { MalformedRequest, NotSupported, catalogue, toBody, type RpcError } from "../../../src/protocol/RpcError.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import { payloadOf } from "../../data/Bodies.ts"
import type { Lease } from "../../nats/Lease.ts"
import { version } from "../../plan/Version.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { HttpAddress } from "../command-flags/CommonFlags.ts"
import * as Listener from "./Listener.ts"
import * as LocalClient from "./LocalClient.ts"

/**
 * Serves a node until the scope ends, and returns the transport on which the node must run. Without a `challenge`, the
 * node gets a request of any type. Fails with `CannotRun` if the port is taken.
 */
export const serveNode = Effect.fn("serveNode")(function* (
  address: HttpAddress,
  challenge: Challenge | undefined,
  { answering, node }: Pick<Lease, "answering" | "node">,
  network: Transport["Service"]
) {
  const local = LocalClient.make(node, network)
  const client: LocalClient.LocalClient = { call: (type, payload) => answering(local.client.call(type, payload)) }
  const announce = Effect.fnUntraced(function* (url: string) {
    yield* Effect.logInfo(`${node} answers at ${url}`)
    if (!Listener.isLocal(address.host)) {
      yield* Effect.logWarning(`Every client that can reach this machine can send requests to ${node}`)
    }
  })
  const calls = challenge === undefined ? anyRoutes(client) : routesOf(challenge, node, client)
  yield* Layer.build(Listener.serve(calls, address, "port 0", announce))
  return local.transport
})

const routesOf = ({ id, title, workload }: Challenge, node: NodeId, client: LocalClient.LocalClient) => {
  const { rpcs, summary = "" }: AnyWorkload = workloads[workload]
  return routes(`${node}: ${id}, ${title}`, summary, rpcs.calls, client)
}

/** `POST /<type>` for every type except `init`, which only the cluster may send. */
const anyRoutes = (client: LocalClient.LocalClient) => {
  const unknown = refusal(new NotSupported({ text: "there is no such call, expected a POST to /<type>" }), 404)
  return HttpRouter.add("*", "/*", (request) =>
    Effect.flatMap(HttpRouter.params, ({ "*": type = "" }) =>
      request.method !== "POST" || type === "" || type === Init.type
        ? Effect.succeed(unknown)
        : answer(client, type, request)
    )
  )
}

const make = (title: string, description: string, calls: ReadonlyArray<AnyRpc>) => {
  const [first, ...others] = calls.map(endpoint)
  return HttpApi.make("workload")
    .add(HttpApiGroup.make("calls", { topLevel: true }).add(first!, ...others))
    .annotateMerge(OpenApi.annotations({ title, description, version, transform: withoutSecurity }))
}

/** The API has no login, but the page would offer one. */
const withoutSecurity = (document: { readonly [key: string]: any }) => ({
  ...document,
  components: Struct.omit(document["components"], ["securitySchemes"])
})

const endpoint = ({ documentation, reply, request, type }: AnyRpc) =>
  HttpApiEndpoint.post(type, `/${type}`, {
    payload: withExample(request, documentation?.request),
    success: withExample(reply, documentation?.reply),
    error: errors
  }).annotateMerge(
    documentation === undefined ? Context.empty() : OpenApi.annotations({ description: documentation.description })
  )

const withExample = (schema: Schema.Codec<unknown, unknown>, example: unknown = {}): Schema.Top =>
  toJson(schema).annotate({ examples: [example] })

/**
 * The HTTP status for an error code. After 4xx and 503, the request had no effect; it can be retried after 503. After
 * 500 and 504, the outcome is unknown.
 */
const statusOf = (code: number): number => statuses.find(({ codes }) => codes.includes(code))?.status ?? 500

const statuses = [
  { status: 400, codes: [12] },
  { status: 404, codes: [20] },
  { status: 409, codes: [14, 21, 22, 30] },
  { status: 501, codes: [10] },
  { status: 502, codes: [1] },
  { status: 503, codes: [11] },
  { status: 504, codes: [0] }
]

/** The error codes of each status, for the page. */
const errors = Object.entries(Array.groupBy(catalogue(), ({ code }) => String(statusOf(code)))).map(([status, known]) =>
  Schema.Struct({ code: Schema.Literals(known.map(({ code }) => code)), text: Schema.String })
    .annotate({ description: known.map(({ code, meaning }) => `${code}: ${meaning}`).join(" ") })
    .pipe(HttpApiSchema.status(Number(status)))
)

/**
 * `POST /<type>` for each call, `/openapi.json`, and a page at `/` that describes the calls and can send them. The page
 * loads nothing from other servers.
 */
export const routes = (
  title: string,
  description: string,
  calls: ReadonlyArray<AnyRpc>,
  client: LocalClient.LocalClient
) => {
  const api = make(title, description, calls)
  // The node decodes the request with the same schemas, as for any client.
  const posts = calls.map(({ type }) =>
    HttpRouter.route("POST", `/${type}`, (request) => answer(client, type, request))
  )
  const paths = calls.map(({ type }) => `/${type}`).join(", ")
  const unknown = refusal(new NotSupported({ text: `there is no such call, expected a POST to one of: ${paths}` }), 404)
  return Layer.mergeAll(
    HttpRouter.addAll(posts),
    HttpRouter.add("GET", "/openapi.json", HttpServerResponse.jsonUnsafe(OpenApi.fromApi(api))),
    HttpApiSwagger.layer(api, { path: "/" }),
    HttpRouter.add("GET", "/favicon.ico", HttpServerResponse.empty()),
    HttpRouter.add("*", "/:call", unknown)
  )
}

const answer = (client: LocalClient.LocalClient, type: string, request: HttpServerRequest.HttpServerRequest) =>
  Effect.gen(function* () {
    const text = yield* Effect.mapError(request.text, ({ reason }) =>
      reason._tag === "RequestParseError" && reason.reason === "BodyTooLarge"
        ? refusal(new MalformedRequest({ text: `expected at most ${ByteSize.format(Listener.maxBodySize)}` }), 413)
        : refusal(new MalformedRequest({ text: "the request cannot be read" }))
    )
    const reply = Effect.flatMap(Effect.fromResult(parse(text)), (payload) => client.call(type, payload))
    return HttpServerResponse.jsonUnsafe(payloadOf(yield* Effect.mapError(reply, (error) => refusal(error))))
  }).pipe(
    Effect.catch((refused) => Effect.succeed(refused)),
    Effect.provideService(HttpIncomingMessage.MaxBodySize, Listener.maxBodySize)
  )

/** The fields of a request; none without a body. Clients may not set the reserved keys of a message. */
const parse = (text: string): Result.Result<Payload, MalformedRequest> => {
  const parsed = Result.try(() => (text === "" ? {} : parseJson(text)))
  return Result.isSuccess(parsed) && Predicate.isObject(parsed.success)
    ? Result.succeed(payloadOf(parsed.success as Payload))
    : Result.fail(new MalformedRequest({ text: "expected a JSON object" }))
}

const refusal = (error: RpcError, status = statusOf(error.code)) =>
  HttpServerResponse.jsonUnsafe(payloadOf(toBody(error)), { status })
