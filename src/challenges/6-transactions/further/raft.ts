/**
 * Transactions over Raft: each is a command of one replicated log, which all nodes run in the same order.
 *
 * Why it is correct: a transaction that writes runs in one step when its command is applied, after all earlier ones. It
 * is answered then, when a majority has the command. A read-only transaction runs on a node's own copy, once the copy
 * contains everything that was committed when the request arrived. So there is one order for all transactions, which
 * respects real time: strictly serializable.
 *
 * Cost with n nodes: 2 (n − 1) messages, and up to three more if the client's node is not the leader.
 *
 * Not guaranteed: a reply without a majority, so two nodes have to reach each other. A node survives a crash only with
 * `Durability` `synced`.
 */
import { Effect, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import { MicroOperation, Txn } from "../../../protocol/WorkloadCalls.ts"
import * as Raft from "../../../services/raft/Raft.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { mayAbort } from "../AbortRate.ts"
import * as Registers from "../Registers.ts"

/** Strictly serializable. Unavailable to nodes that do not reach a majority. */
export const layer: NodeLayer = Txn.toLayer(
  Effect.gen(function* () {
    let registers = Registers.make<number>((a, b) => a - b)
    let version = 0
    const raft = yield* Raft.make({
      name: "transactions",
      command: Schema.Array(MicroOperation),
      apply: (txn) => {
        const { completed, writes } = registers.execute([txn])
        registers.apply(writes, ++version)
        return completed[0]!
      },
      element: Schema.Tuple([Json, Json]),
      take: () => registers.entries().map(([key, value]) => [key, value] as const),
      restore: (elements) => {
        registers = Registers.make((a, b) => a - b)
        registers.apply(elements, ++version)
      }
    })
    return {
      txn: Effect.fnUntraced(function* ({ txn }) {
        if (txn.every(([f]) => f === "r")) {
          yield* raft.upToDate
          return { txn: registers.execute([txn]).completed[0]! }
        }
        yield* mayAbort
        return { txn: yield* raft.submit(txn) }
      })
    }
  })
)
