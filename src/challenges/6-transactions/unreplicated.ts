/**
 * Transactions on one node's own copy, without replication.
 *
 * On a single node that is enough: transactions run one after another, each in one step, and are strictly serializable.
 * On several nodes it is a shortcut that published solutions take. The consistency models of 6b and 6c do not require
 * that a write is ever visible at another node, so Maelstrom accepts it.
 */
import { Effect } from "effect"
import { Txn } from "../../protocol/WorkloadCalls.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import * as Journal from "../../services/storage/Journal.ts"
import * as AbortRate from "./AbortRate.ts"
import * as Registers from "./Registers.ts"

/** With `Durability` `synced` it survives a crash. */
export const layer: NodeLayer = Txn.toLayer(
  Effect.gen(function* () {
    const registers = Registers.make<number>((a, b) => a - b)
    const mayAbort = yield* AbortRate.chance
    let version = 0
    const log = yield* Journal.open("writes", Registers.Writes, (writes) => registers.apply(writes, ++version))

    return {
      // Runs without a fiber, because there is nothing to wait for except a disk.
      txn: Effect.fnUntracedEager(function* ({ txn }) {
        const abort = yield* Effect.result(mayAbort)
        const { completed, writes } = registers.execute([txn])
        if (writes.length > 0) {
          yield* Effect.fromResult(abort)
          registers.apply(writes, ++version)
          yield* log.append(writes)
        }
        yield* log.durable
        return { txn: completed[0]! }
      })
    }
  })
)
