/** Aborts transactions at random, to test that no write of an aborted transaction is ever visible. */
import { Context, Effect, Layer, Random } from "effect"
import type { Message } from "../../protocol/Message.ts"
import { type RpcError, TxnConflict } from "../../protocol/RpcError.ts"
import { RpcServer } from "../../protocol/Rpcs.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"

/** The fraction of writing transactions to abort after they have run. 0 by default. */
const AbortRate = Context.Reference<number>("glomers/challenges/transactions/AbortRate", {
  defaultValue: () => 0
})

/** A node that aborts this fraction of its writing transactions. */
export const withAborts = (node: NodeLayer, rate: number): NodeLayer =>
  Layer.provide(node, Layer.succeed(AbortRate, rate))

/** {@link mayAbort} for a node that reads the rate only once. */
export const chance: Effect.Effect<Effect.Effect<void, RpcError>> = Effect.map(AbortRate, (rate) =>
  rate === 0
    ? Effect.void
    : Effect.flatMap(Random.next, (drawn) =>
        drawn < rate ? Effect.fail(new TxnConflict({ text: "aborted" })) : Effect.void
      )
)

/** Fails with `TxnConflict` at the {@link AbortRate}. */
export const mayAbort: Effect.Effect<void, RpcError> = Effect.flatten(chance)

/** Aborts writing transactions before they reach a node that does not support aborts itself. */
export const abortable = (node: NodeLayer): NodeLayer =>
  Layer.provide(
    node,
    Layer.effect(
      RpcServer,
      Effect.map(RpcServer, (server) =>
        RpcServer.of({
          handle: (rpc, handler) =>
            server.handle(rpc, (request, message) =>
              isWriting(message) ? Effect.andThen(mayAbort, handler(request, message)) : handler(request, message)
            )
        })
      )
    )
  )

const isWriting = ({ body: { txn } }: Message): boolean =>
  Array.isArray(txn) && txn.some((operation) => Array.isArray(operation) && operation[0] === "w")
