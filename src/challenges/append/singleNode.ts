/**
 * Transactions over lists on the first node. The others forward every request to it.
 *
 * Transactions run one after another, each in one step, and are strictly serializable. A transaction costs no message
 * at the first node, and two at the others.
 *
 * Not guaranteed: transactions without the first node. Acknowledged transactions survive that node's crash only with
 * `Durability` `synced`. If the network duplicates a message, a forwarded transaction can run twice.
 */
import { Effect, Schema } from "effect"
import { ListAppend, ListOperation } from "../../protocol/WorkloadCalls.ts"
import { Node } from "../../services/Node.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Journal from "../../services/storage/Journal.ts"
import { mayAbort } from "../6-transactions/AbortRate.ts"
import * as Lists from "./Lists.ts"

export const layer: NodeLayer = ListAppend.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const first = node.nodeIds[0]
    const lists = Lists.make()
    const log = yield* Journal.open("appends", Schema.Array(ListOperation), lists.execute)

    return {
      txn: Effect.fnUntraced(function* (request) {
        if (node.id !== first) {
          return yield* node.call(ListAppend.txn, first, request)
        }
        const appends = request.txn.filter(([f]) => f === "append")
        yield* appends.length > 0 ? mayAbort : Effect.void
        const txn = lists.execute(request.txn)
        yield* appends.length > 0 ? log.append(appends) : Effect.void
        yield* log.durable
        return { txn }
      })
    }
  })
)
