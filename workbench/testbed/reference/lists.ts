/** Transactions over lists on the first node. All other nodes forward their requests to it. */
import { Effect, Layer, type Schema, Semaphore } from "effect"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { type CompletedListOperation, ListAppend, type ListOperation } from "../../../src/protocol/WorkloadCalls.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import { Node } from "../../../src/services/Node.ts"
import { think } from "./registers.ts"

/** The lists that there are. Keys are compared by identity: the workload's are integers. */
export type Lists = Map<Schema.Json, ReadonlyArray<Schema.Json>>

/** Carries out a transaction. */
export type Transact = (
  transaction: ReadonlyArray<ListOperation>
) => Effect.Effect<ReadonlyArray<CompletedListOperation>, RpcError>

/** A node whose first node runs transactions with the given function. */
export const make = (transactOn: (lists: Lists) => Transact): NodeLayer =>
  Layer.unwrap(
    Effect.gen(function* () {
      const node = yield* Node
      const first = node.nodeIds[0]
      const transact = transactOn(new Map())
      return Node.serve(ListAppend.txn, (request) =>
        node.id === first
          ? Effect.map(transact(request.txn), (txn) => ({ txn }))
          : node.call(ListAppend.txn, first, request)
      )
    })
  )

/** Carries out one micro-operation. */
export const apply = (lists: Lists, [f, key, element]: ListOperation): CompletedListOperation => {
  const list = lists.get(key)
  if (f === "r") {
    return ["r", key, list ?? null]
  }
  lists.set(key, [...(list ?? []), element])
  return ["append", key, element]
}

/** Every micro-operation takes its time, and transactions wait for each other. */
export const layer = make((lists) => {
  const lock = Semaphore.makeUnsafe(1)
  return (transaction) =>
    lock.withPermit(Effect.forEach(transaction, (operation) => Effect.as(think, apply(lists, operation))))
})
