/**
 * A group of remote procedure calls. A node answers all calls of a group or none.
 *
 * After Effect's `RpcGroup`: the handlers of a group are one record, so the compiler finds a missing one.
 */
import { Context, Effect, Layer, type Scope } from "effect"
import type { Message } from "./Message.ts"
import type { AnyRpc, Reply, Request } from "./Rpc.ts"
import type { RpcError } from "./RpcError.ts"

/** A group of RPCs, each under its type: `Counter.add` is the RPC `add` of the group `Counter`. */
export type Rpcs<R extends AnyRpc> = AnyRpcs<R> & { readonly [Rpc in R as Rpc["type"]]: Rpc } & {
  /**
   * A layer that answers all calls of the group, with these handlers or with those that an effect returns. The effect
   * may keep state and fork fibers, which end with the layer. The keys are the types of the calls; a missing handler,
   * or one for a call that is not in the group, is a type error. Dies if one of the calls already has a handler.
   *
   * A handler receives the decoded request. Its failure becomes an error reply, and its defect a reply of code 13.
   * Each request runs in a fiber of its own, unless its handler returns a finished result, such as `Effect.succeed`.
   *
   * ```ts
   * const layer = Counter.toLayer(
   *   Effect.gen(function* () {
   *     const sum = yield* Ref.make(0)
   *     return {
   *       add: ({ delta }) => Effect.as(Ref.update(sum, (n) => n + delta), {}),
   *       read: () => Effect.map(Ref.get(sum), (value) => ({ value }))
   *     }
   *   })
   * )
   * ```
   */
  toLayer<H extends HandlersOf<R>, E = never, Env = never>(
    build: (H | Effect.Effect<H, E, Env>) & OnlyKeys<H, R["type"]>
  ): Layer.Layer<never, E, RpcServer | Exclude<Env | HandlerServices<H>, Scope.Scope>>

  /** Returns the handlers unchanged, but checks their types. Use it for handlers defined apart from `toLayer`. */
  of<H extends HandlersOf<R>>(handlers: H & OnlyKeys<H, R["type"]>): H
}

/** Any group of RPCs, seen only as the list of its calls. */
export interface AnyRpcs<out R extends AnyRpc = AnyRpc> {
  /** All calls, in the order given to {@link make}. */
  readonly calls: ReadonlyArray<R>
}

/** A handler for each call, by type. */
export type HandlersOf<R extends AnyRpc> = { readonly [Rpc in R as Rpc["type"]]: Handler<Rpc, any> }

/** The services that the handlers of a record need. */
export type HandlerServices<H> = {
  [Type in keyof H]: H[Type] extends (...args: never) => Effect.Effect<unknown, unknown, infer Env> ? Env : never
}[keyof H]

/** A type that rejects a record `H` with keys other than `Keys`, which the compiler would otherwise allow. */
type OnlyKeys<H, Keys> = [Exclude<keyof H, Keys>] extends [never]
  ? unknown
  : { readonly "no such call": Exclude<keyof H, Keys> }

/** The names that an RPC in a group must not have, because the group's own members use them. */
type Reserved = "calls" | "toLayer" | "of"

/** Is `R` if the calls' types are distinct and not reserved. Otherwise it contains a message that fails to compile. */
type Checked<R extends ReadonlyArray<AnyRpc>, Seen = Reserved> = R extends readonly [
  infer First extends AnyRpc,
  ...infer Rest extends ReadonlyArray<AnyRpc>
]
  ? readonly [
      First["type"] extends Seen ? { readonly "reserved or duplicate type": First["type"] } : First,
      ...Checked<Rest, Seen | First["type"]>
    ]
  : readonly []

/**
 * Makes a group of calls. Two calls of the same type, or one named `calls`, `toLayer` or `of`, are type errors.
 *
 * ```ts
 * const Greeter = Rpcs.make(
 *   Rpc.make("greet", { request: { name: Schema.String }, reply: { text: Schema.String } }),
 *   Rpc.make("ping")
 * )
 * const layer = Greeter.toLayer({
 *   greet: ({ name }) => Effect.succeed({ text: `Hello, ${name}` }),
 *   ping: () => Effect.succeed({})
 * })
 * ```
 */
export const make = <const R extends ReadonlyArray<AnyRpc>>(...rpcs: R & Checked<R>): Rpcs<R[number]> => {
  type Build = AnyHandlers | Effect.Effect<AnyHandlers>
  const byType = Object.fromEntries(rpcs.map((rpc) => [rpc.type, rpc]))
  const group = {
    ...byType,
    calls: rpcs,
    toLayer: (build: Build) =>
      Layer.effectDiscard(
        Effect.gen(function* () {
          const server = yield* RpcServer
          const handlers = Effect.isEffect(build) ? yield* build : build
          for (const rpc of rpcs) {
            yield* server.handle(rpc, handlers[rpc.type]!)
          }
        })
      ),
    of: (handlers: AnyHandlers) => handlers
  }
  return group as unknown as Rpcs<R[number]>
}

type AnyHandlers = { readonly [type: string]: Handler<AnyRpc> }

/**
 * Answers the requests of one RPC. The message names the sender. Succeeds with the reply, or fails with the error to
 * answer instead.
 */
export type Handler<R extends AnyRpc, Env = never> = (
  request: Request<R>,
  message: Message
) => Effect.Effect<Reply<R>, RpcError, Env>

/**
 * Registers handlers. Only a group's `toLayer` needs this service. It is here and not beside its implementation
 * (`services/node/Handlers.ts`) because the protocol does not depend on nodes.
 */
export class RpcServer extends Context.Service<
  RpcServer,
  {
    /**
     * Passes the RPC's requests to `handler` from now on, with the services of the current context. Dies if the RPC
     * already has a handler, since two handlers are always a mistake.
     */
    handle<R extends AnyRpc, Env = never>(rpc: R, handler: Handler<R, Env>): Effect.Effect<void, never, Env>
  }
>()("glomers/protocol/RpcServer") {}
