/**
 * Transactions over lists by Raft: each is a command of one replicated log, which all nodes run in the same order.
 *
 * Why it is correct: a transaction that appends runs in one step when its command is applied, after all earlier ones.
 * It is answered then, when a majority has the command. A read-only transaction runs on a node's own replica, once the
 * replica contains everything that was committed when the request arrived. So there is one order for all transactions,
 * which respects real time: strictly serializable.
 *
 * Cost with n nodes: 2 (n − 1) messages, and up to three more if the client's node is not the leader.
 *
 * Not guaranteed: a reply without a majority. A node survives a crash only with `Durability` `synced`.
 */
import { Effect, type Layer, Schema } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../index.ts"
import { ListAppend } from "../../protocol.ts"
import { Raft } from "../../raft.ts"
import { ListOperation, maxContentLength, MessageBudget, NodeLimits } from "../../internal.ts"
import * as AbortRate from "../shared/AbortRate.ts"
import * as Lists from "./Lists.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = ListAppend.toLayer(
  Effect.gen(function* () {
    const budget = MessageBudget.of(yield* NodeLimits)
    const lists = yield* Raft.replicate({
      name: "transactions",
      initial: Lists.empty,
      command: Command,
      apply,
      element: Lists.Entry,
      snapshot: (all) => Lists.toEntries(all, budget),
      restore: Lists.fromEntries
    })
    const draw = yield* AbortRate.makeDraw
    return {
      txn: Effect.fnUntraced(function* ({ txn }) {
        const ending = yield* draw(txn)
        // Only a transaction that appends and commits is submitted to Raft's log.
        const outcome =
          ending === "abort" || txn.every(([f]) => f === "r")
            ? Lists.execute(yield* lists.get, txn)[0]
            : yield* lists.submit({ txn })
        return { txn: yield* Effect.fromResult(AbortRate.finish(outcome, ending)) }
      })
    }
  })
)

const Transaction = Schema.Array(ListOperation)

/** A command of Raft's log. Format 1 has bare transactions, whose reads only the length of the reply limited. */
const Command = Schema.Union([Schema.Struct({ txn: Transaction }), Transaction])

/** Applies a command under the read limit of its format, so that a replay has the same effect as the first run. */
const apply = (lists: Lists.Lists, command: typeof Command.Type) =>
  "txn" in command ? Lists.execute(lists, command.txn) : Lists.execute(lists, command, maxContentLength / 2)
