/**
 * Challenge 1: the node answers every request with the request's own payload.
 *
 * It has no state and sends nothing to other nodes, so lost messages and restarts cannot make a reply wrong. It does
 * not send a reply again: a client whose reply was lost has to repeat its request.
 */
import { Effect, type Layer } from "effect"
import type { RpcServer } from "../../index.ts"
import { Echo } from "../../protocol.ts"

export const layer: Layer.Layer<never, never, RpcServer> = Echo.toLayer({
  echo: ({ echo }) => Effect.succeed({ echo })
})
