/**
 * Transactions over Raft: each is a command of one replicated log, which all nodes run in the same order.
 *
 * Why it is correct: a transaction that writes runs in one step when its command is applied, after all earlier ones. It
 * is answered then, when a majority has the command. A read-only transaction runs on a node's own replica, once the
 * replica contains everything that was committed when the request arrived. So there is one order for all transactions,
 * which respects real time: strictly serializable.
 *
 * Cost with n nodes: 2 (n − 1) messages, and up to three more if the client's node is not the leader.
 *
 * Not guaranteed: a reply without a majority, so two nodes have to reach each other. A node survives a crash only with
 * `Durability` `synced`.
 */
import { Effect, type Layer, Result, Schema } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../../index.ts"
import { Json, MicroOperation, Txn } from "../../../protocol.ts"
import { Raft } from "../../../raft.ts"
import * as AbortRate from "../../shared/AbortRate.ts"
import * as Registers from "../Registers.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = Txn.toLayer(
  Effect.gen(function* () {
    const replica = yield* Raft.replicate({
      name: "transactions",
      initial: Registers.empty,
      command: Schema.Array(MicroOperation),
      apply: (registers: Registers.Registers, txn) => {
        const executed = Registers.execute(registers, txn)
        return [executed, Result.isSuccess(executed) ? Registers.write(registers, executed.success.writes) : registers]
      },
      element: Schema.Tuple([Json, Json]),
      snapshot: Registers.toWrites,
      restore: (writes) => Registers.write(Registers.empty, writes)
    })
    const draw = yield* AbortRate.makeDraw
    return {
      txn: Effect.fnUntraced(function* ({ txn }) {
        const ending = yield* draw(txn)
        // Only a transaction that writes and commits is submitted to Raft's log.
        const executed =
          ending === "abort" || txn.every(([f]) => f === "r")
            ? Registers.execute(yield* replica.get, txn)
            : yield* replica.submit(txn)
        return { txn: (yield* Effect.fromResult(AbortRate.finish(executed, ending))).completed }
      })
    }
  })
)
