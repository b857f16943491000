/**
 * Defines a remote procedure call by its name and the schemas of its request and reply. `node.call` sends such a call,
 * and `node.handle` or a group of `Rpcs` answers it.
 *
 * A call is one value, so neither a handler nor a caller can pair a request with the wrong reply.
 *
 * Why not `effect/rpc` with a protocol for Maelstrom's envelope? There, each call has its own error schema inside an
 * encoded exit, while Maelstrom has one table of numbered codes for all calls and services, each definite or
 * indefinite. Its server also does more for each request than these calls need (headers, streams with acknowledgements,
 * middleware), on the path that limits how many requests a node answers per second. Here a call is its two schemas; a
 * group of calls (`Rpcs`) has the form of Effect's `RpcGroup`.
 */
import { Schema } from "effect"

/**
 * A call named `type`. `request` and `reply` are the payloads: the body without the reserved keys (`type`, `msg_id`,
 * `in_reply_to`). Keys that the schemas do not name are never sent. The receiver ignores such keys too, except that a
 * request or a reply without fields is decoded as the whole body.
 */
export interface Rpc<
  Type extends string = string,
  Request extends Schema.Struct.Fields = Schema.Struct.Fields,
  Reply extends Schema.Struct.Fields = Schema.Struct.Fields
> {
  readonly type: Type
  readonly replyType: `${Type}_ok`
  readonly request: Schema.Struct<Request>
  readonly reply: Schema.Struct<Reply>
  /**
   * Whether the call is safe to repeat, because it only reads, or because its handler recognises a repeat by an id in
   * the request. `RpcClient` then repeats it after an unknown outcome. `node.call` follows only its own schedule.
   */
  readonly isIdempotent?: boolean
  readonly documentation?: Documentation<Request, Reply>
}

/** The purpose of a call in a sentence or two, and examples of its payloads as JSON. Default: `{}`. */
export interface Documentation<
  Request extends Schema.Struct.Fields = Schema.Struct.Fields,
  Reply extends Schema.Struct.Fields = Schema.Struct.Fields
> {
  readonly description: string
  readonly request?: Schema.Struct.Encoded<Request>
  readonly reply?: Schema.Struct.Encoded<Reply>
}

/** Any call whose payloads need no services for decoding and encoding. All of Maelstrom's calls are of this kind. */
export interface AnyRpc {
  readonly type: string
  readonly replyType: string
  readonly request: Schema.Codec<unknown, unknown>
  readonly reply: Schema.Codec<unknown, unknown>
  readonly isIdempotent?: boolean
  readonly documentation?: {
    readonly description: string
    readonly request?: unknown
    readonly reply?: unknown
  }
}

/** The decoded payload of an RPC's request. */
export type Request<R extends AnyRpc> = R["request"]["Type"]

/** The decoded payload of an RPC's reply. */
export type Reply<R extends AnyRpc> = R["reply"]["Type"]

/**
 * Makes an RPC from its name and payload fields, with documentation if other programs use it too. The type of the reply
 * is the request's with `_ok`, as in Maelstrom. Throws if `payload` has an unknown key.
 *
 * ```ts
 * const Echo = Rpc.make("echo", { request: { echo: Schema.Json }, reply: { echo: Schema.Json } })
 * ```
 */
export function make<
  const Type extends string,
  const Request extends Schema.Struct.Fields = {},
  const Reply extends Schema.Struct.Fields = {}
>(
  type: Type,
  payload?: { readonly request?: Request; readonly reply?: Reply; readonly isIdempotent?: boolean },
  documentation?: Documentation<NoInfer<Request>, NoInfer<Reply>>
): Rpc<Type, Request, Reply>
export function make(
  type: string,
  payload: {
    readonly request?: Schema.Struct.Fields
    readonly reply?: Schema.Struct.Fields
    readonly isIdempotent?: boolean
  } = {},
  documentation?: Documentation
): Rpc {
  // Node runs TypeScript unchecked, and an option such as Effect's `success` would leave the reply without fields.
  const { isIdempotent, reply = {}, request = {}, ...others } = payload
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) {
    throw new TypeError(
      `Rpc.make("${type}") has the unknown option ${unknown}, expected request, reply or isIdempotent`
    )
  }
  return {
    type,
    replyType: `${type}_ok`,
    request: Schema.Struct(request),
    reply: Schema.Struct(reply),
    ...(isIdempotent === true && { isIdempotent }),
    ...(documentation && { documentation })
  }
}
