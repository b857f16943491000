/**
 * A counter with one copy for each node in `seq-kv`: every addition is sent to all nodes, and each node adds it to its
 * own key by compare-and-set.
 *
 * Only one node writes a key, so it always reads the latest value of its copy. An addition costs n compare-and-sets,
 * besides the messages between nodes. It is acknowledged once it is in the copy of the node that received it. Before a
 * node repeats a compare-and-set that timed out, it checks whether the first attempt was applied.
 *
 * It does not survive a crash. A restarted node cannot tell which additions its copy contains, so it starts with an
 * empty copy, and applies the additions that its peers still have.
 */
import { Effect, Schema } from "effect"
import { Counter } from "../../../protocol/WorkloadCalls.ts"
import * as GroupCommit from "../../../services/GroupCommit.ts"
import * as Incarnation from "../../../services/Incarnation.ts"
import { SeqKv } from "../../../services/Kv.ts"
import { Node } from "../../../services/Node.ts"
import * as Policy from "../../../services/Policy.ts"
import * as Flush from "../../../services/replication/Flush.ts"
import * as Replication from "../../../services/replication/Replication.ts"
import * as Topology from "../../../services/replication/Topology.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import * as Delta from "../Delta.ts"
import * as LogTotals from "./LogTotals.ts"
import * as PerNode from "../perNode.ts"

export const layer = (kind: Delta.Kind): NodeLayer =>
  Counter.toLayer(
    Effect.gen(function* () {
      const node = yield* Node
      // As text: the sum may be too large for an exact JSON number, although no single addition is.
      const copies = (yield* SeqKv).collection({
        key: Schema.String,
        value: PerNode.Written(Schema.BigIntFromString)
      })
      const key = `copy of ${node.id}`

      // Replaces the copy of an earlier incarnation by an empty one.
      const incarnation = yield* Incarnation.make
      let copy = yield* Policy.retryForever(
        PerNode.takeOver(copies, key, { total: 0n, version: yield* PerNode.firstVersion, incarnation }, () => 0n)
      )
      const store = Effect.fnUntraced(function* (total: bigint) {
        const next = { total, version: copy.version + 1, incarnation }
        yield* Policy.retryForever(PerNode.replace(copies, key, copy, next))
        copy = next
      })
      const additions = yield* GroupCommit.make({
        run: (deltas: ReadonlyArray<bigint>) =>
          Effect.as(store(deltas.reduce((sum, delta) => sum + delta, copy.total)), deltas)
      })
      /** The totals of all received additions, which the copy has to match in the end. */
      const totals = LogTotals.make()
      const replication = yield* Replication.make({
        name: "additions",
        item: Schema.Int,
        topology: Topology.direct,
        flush: Flush.immediately,
        deliver: (delta, origin) => {
          totals.add(origin, (total) => total + BigInt(delta))
          additions.submitUnsafe(BigInt(delta))
        },
        snapshots: {
          ...totals,
          merge: (elements) => {
            const before = totals.sum()
            totals.merge(elements)
            additions.submitUnsafe(totals.sum() - before)
          }
        }
      })

      return {
        add: Effect.fnUntraced(function* ({ delta }) {
          yield* Delta.add(kind, copy.total, delta)
          const stored = additions.submitUnsafe(BigInt(delta))
          yield* replication.appendWith((origin) => {
            totals.add(origin, (total) => total + BigInt(delta))
            return delta
          })
          yield* stored
          return {}
        }),
        read: Effect.fnUntraced(function* () {
          const { total } = yield* copies.read(key)
          return { value: yield* Delta.exact(total) }
        })
      }
    })
  )
