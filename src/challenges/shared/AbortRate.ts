/** Aborts transactions at random, to test that no write of an aborted transaction is ever visible. */
import { Context, Effect, Layer, Random } from "effect"
import { type RpcError, RpcServer, TxnConflict } from "../../protocol/index.ts"
import type { Message } from "../../protocol/Message.ts"
import type { NodeLayer } from "../../services/index.ts"

/** The fraction of writing transactions to abort after they have run. 0 by default. */
const AbortRate = Context.Reference<number>("glomers/challenges/transactions/AbortRate", {
  defaultValue: () => 0
})

/** A node that aborts this fraction of its writing transactions. */
export const withAborts = (node: NodeLayer, rate: number): NodeLayer =>
  Layer.provide(node, Layer.succeed(AbortRate, rate))

/** Fails with `TxnConflict` at the {@link AbortRate}. */
export const mayAbort: Effect.Effect<void, RpcError> = Effect.gen(function* () {
  const rate = yield* AbortRate
  if (rate > 0 && (yield* Random.next) < rate) {
    yield* new TxnConflict({ text: "aborted" })
  }
})

/** Aborts writing transactions before they reach a node that does not support aborts itself. */
export const abortable = (node: NodeLayer): NodeLayer =>
  Layer.provide(
    node,
    Layer.effect(
      RpcServer,
      Effect.zipWith(RpcServer, AbortRate, (server, rate) =>
        rate === 0
          ? server
          : RpcServer.of({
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
