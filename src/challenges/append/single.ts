/**
 * Transactions over lists on the first node. The others forward every request to it.
 *
 * Why it is correct: transactions run one after another, each in one step, so they are strictly serializable.
 *
 * Cost: no message at the first node, and two at the others. The journal needs no compaction, because every append in
 * it is still part of a list.
 *
 * Not guaranteed: transactions without the first node. Acknowledged transactions survive that node's crash only with
 * `Durability` `synced`. If the network duplicates a message, a forwarded transaction can run twice.
 */
import { Effect, type Layer, Option, Result, Schema } from "effect"
import { Folded, Node, type RpcServer, type Storage, type StorageError } from "../../index.ts"
import { ListAppend } from "../../protocol.ts"
import { ListOperation } from "../../internal.ts"
import * as AbortRate from "../shared/AbortRate.ts"
import * as Lists from "./Lists.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Storage> = ListAppend.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const [first] = node.nodeIds
    const replica = yield* Folded.local("appends", {
      initial: Lists.empty,
      item: Schema.Array(ListOperation),
      apply: (lists, appends) => appends.reduce(Lists.apply, lists)
    })
    const draw = yield* AbortRate.makeDraw

    return {
      txn: Effect.fnUntraced(function* ({ txn }) {
        if (node.id !== first) {
          return yield* node.call(ListAppend.txn, first, { txn })
        }
        const appends = txn.filter(([f]) => f === "append")
        const item = appends.length > 0 ? Option.some(appends) : Option.none()
        const ending = yield* draw(txn)
        return yield* replica.modifyOrFail((lists) => {
          const [outcome] = Lists.execute(lists, txn)
          return Result.map(AbortRate.finish(outcome, ending), (completed) => [{ txn: completed }, item])
        })
      })
    }
  })
)
