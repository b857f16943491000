/**
 * Serves the requests of a node over HTTP: `POST /send` with the fields of the request as JSON returns the
 * fields of the reply.
 */
import { Array, ByteSize, Cause, Context, Effect, Layer, Predicate, Result, Schema, Struct } from "effect"
import {
  HttpIncomingMessage,
  HttpRouter,
  HttpServerError,
  HttpServerResponse,
  type HttpServerRequest
} from "effect/http"
import { HttpApi, HttpApiEndpoint, HttpApiGroup, HttpApiSchema, HttpApiSwagger, OpenApi } from "effect/http-api"
import type { Challenge } from "../../../src/challenges/Challenge.ts"
import * as HttpStatus from "../../../src/protocol/HttpStatus.ts"
import { parseJson } from "../../../src/protocol/Json.ts"
import { Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { type Payload, toJson } from "../../../src/protocol/Payload.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { MalformedRequest, catalogue, toBody, type RpcError } from "../../../src/protocol/RpcError.ts"
import { crashOf } from "../../../src/services/node/Replies.ts"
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
  yield* Layer.build(Listener.serve(calls, address, access, "port 0", announce))
  return local.transport
})

const access: Listener.Access = { takesAnyHost: true, refuse: (reason) => ownRefusal("forbidden", reason) }

const routesOf = ({ id, title, workload }: Challenge, node: NodeId, client: LocalClient.LocalClient) => {
  const { rpcs, summary = "" }: AnyWorkload = workloads[workload]
  return routes(`${node}: ${id}, ${title}`, summary, rpcs.calls, client)
}

/** `POST /<type>` for every type except `init`, which only the cluster may send. */
const anyRoutes = (client: LocalClient.LocalClient) => {
  const unknown = noSuchCall("/<type>")
  const posts = HttpRouter.add("*", "/*", (request) =>
    Effect.flatMap(HttpRouter.params, ({ "*": type = "" }) =>
      request.method !== "POST" || type === "" || type === Init.type
        ? Effect.succeed(unknown)
        : answer(client, type, request)
    )
  )
  return Layer.merge(posts, answeringFailures(unknown))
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

/** The error codes of each status, for the page. */
const errors = Object.entries(Array.groupBy(catalogue(), ({ code }) => String(HttpStatus.ofCode(code)))).map(
  ([status, known]) =>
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
  return Layer.mergeAll(
    HttpRouter.addAll(posts),
    HttpRouter.add("GET", "/openapi.json", HttpServerResponse.jsonUnsafe(OpenApi.fromApi(api))),
    HttpApiSwagger.layer(api, { path: "/" }),
    HttpRouter.add("GET", "/favicon.ico", HttpServerResponse.empty()),
    answeringFailures(noSuchCall(`one of: ${paths}`))
  )
}

/**
 * Gives a `code` and a `text` to the responses that Effect would leave empty. Above all, Effect answers a request with
 * 503 if the server stops meanwhile, although the node may have executed that request.
 */
const answeringFailures = (unknown: HttpServerResponse.HttpServerResponse) =>
  HttpRouter.middleware(
    (handler) =>
      handler.pipe(
        Effect.catchCauseIf(isRouteNotFound, () => Effect.succeed(unknown)),
        Effect.catchCauseIf(
          (cause) => !Cause.hasFails(cause),
          (cause) => {
            const crash = refusal(crashOf(cause, "the node stopped while it worked on this"))
            // A stopping server waits for its connections to close.
            return Effect.succeed(HttpServerResponse.setHeader(crash, "connection", "close"))
          }
        )
      ),
    { global: true }
  )

const isRouteNotFound = (cause: Cause.Cause<unknown>): boolean => {
  const error = Cause.squash(cause)
  return HttpServerError.isHttpServerError(error) && error.reason._tag === "RouteNotFound"
}

const answer = (client: LocalClient.LocalClient, type: string, request: HttpServerRequest.HttpServerRequest) =>
  Effect.gen(function* () {
    const text = yield* Effect.mapError(request.text, ({ reason }) =>
      reason._tag === "RequestParseError" && reason.reason === "BodyTooLarge"
        ? ownRefusal("tooLarge", `expected at most ${ByteSize.format(Listener.maxBodySize)}`)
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

const refusal = (error: RpcError) =>
  HttpServerResponse.jsonUnsafe(payloadOf(toBody(error)), { status: HttpStatus.ofCode(error.code) })

/** Refuses a request that has not reached the node. */
const ownRefusal = (kind: keyof typeof HttpStatus.refusals, text: string) => {
  const { code, status } = HttpStatus.refusals[kind]
  return HttpServerResponse.jsonUnsafe({ code, text }, { status })
}

const noSuchCall = (paths: string) => ownRefusal("noSuchCall", `there is no such call, expected a POST to ${paths}`)
