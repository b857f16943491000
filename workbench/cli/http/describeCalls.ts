/** The pages that describe the calls of a built-in node. */
import { Array, Context, Layer, Schema, Struct } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { HttpApi, HttpApiEndpoint, HttpApiGroup, HttpApiSchema, HttpApiSwagger, OpenApi } from "effect/http-api"
import * as HttpStatus from "../../../src/protocol/HttpStatus.ts"
import { toJson } from "../../../src/protocol/Payload.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { catalogue } from "../../../src/protocol/RpcError.ts"
import { version } from "../../plan/Version.ts"

/** The paths that {@link describeCalls} serves, without their first slash. */
export const paths: ReadonlyArray<string> = ["", "openapi.json", "favicon.ico"]

/** `/openapi.json`, and a page at `/` that describes and sends the calls. It loads nothing from other servers. */
export const describeCalls = (
  title: string,
  description: string,
  calls: ReadonlyArray<AnyRpc>
): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const api = make(title, description, calls)
  return Layer.mergeAll(
    HttpRouter.add("GET", "/openapi.json", HttpServerResponse.jsonUnsafe(OpenApi.fromApi(api))),
    HttpApiSwagger.layer(api, { path: "/" }),
    HttpRouter.add("GET", "/favicon.ico", HttpServerResponse.empty())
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

/** The error codes of each status, for the page. */
const errors = Object.entries(Array.groupBy(catalogue(), ({ code }) => String(HttpStatus.ofCode(code)))).map(
  ([status, known]) =>
    Schema.Struct({ code: Schema.Literals(known.map(({ code }) => code)), text: Schema.String })
      .annotate({ description: known.map(({ code, meaning }) => `${code}: ${meaning}`).join(" ") })
      .pipe(HttpApiSchema.status(Number(status)))
)
