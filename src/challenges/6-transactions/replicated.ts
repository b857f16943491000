/**
 * Transactions that are always available: every node runs them on its own copy of the registers, and sends their writes
 * to the others.
 *
 * A transaction runs in one step on one node. Its writes become visible in one step too: at once on that node, and on
 * other nodes when they arrive. So no transaction sees part of another one, its intermediate values, or writes of an
 * aborted one, and its own reads are consistent with each other. A client that stays with its node sees its own writes,
 * and never goes back in time.
 *
 * Write sets are applied in causal order: a node holds a write set back until it has applied everything that the
 * transaction's node had applied before. If concurrent transactions write the same key, the later timestamp wins, by
 * hybrid logical clock and then by node. All nodes decide this in the same way for all keys, so writes of two
 * transactions never interleave, and once everything has arrived, all nodes agree. A wrong clock only changes which of
 * two concurrent writes wins.
 *
 * That is causal consistency with atomic visibility, about the strongest model that is possible without waiting for
 * other nodes: Bailis et al., "Highly Available Transactions: Virtues and Limitations" (2013). Two nodes may still read
 * the same value and both replace it.
 *
 * A transaction is acknowledged once it is as safe as `Durability` requires. With `memory`, a crashed node loses its
 * unsent writes. A node that restarts without a disk gets the registers with their versions from a peer. Until then,
 * its clients may read older data than before.
 */
import { Effect, Schema } from "effect"
import { isList, Json } from "../../protocol/Json.ts"
import { Txn } from "../../protocol/WorkloadCalls.ts"
import * as HybridLogicalClock from "../../services/replication/HybridLogicalClock.ts"
import { Node } from "../../services/Node.ts"
import * as Flush from "../../services/replication/Flush.ts"
import * as Replication from "../../services/replication/Replication.ts"
import * as Topology from "../../services/replication/Topology.ts"
import { Incarnation } from "../../services/Incarnation.ts"
import { Count } from "../../services/replication/VersionVector.ts"
import type { NodeLayer } from "../../services/NodeProgram.ts"
import { mayAbort } from "./AbortRate.ts"
import * as CausalOrder from "../../services/replication/CausalOrder.ts"
import * as Registers from "./Registers.ts"

/** Causal and atomic, and available during partitions. */
export const layer: NodeLayer = Txn.toLayer(
  Effect.gen(function* () {
    const node = yield* Node
    const self = node.nodeIds.indexOf(node.id)
    const clock = yield* HybridLogicalClock.make
    const registers = Registers.make<Version>(compareVersions)

    const causal = CausalOrder.make<WriteSet>(({ at, writes }, origin) =>
      registers.apply(writes, [at, node.nodeIds.indexOf(origin.node), origin.incarnation])
    )
    const replication = yield* Replication.make({
      name: "transactions",
      item: WriteSet,
      topology: Topology.directOrStar,
      flush: Flush.after("40 millis"),
      deliver: (writeSet, origin) => {
        const isPossible = clock.observe(writeSet.at)
        causal.receive(isPossible ? writeSet : { ...writeSet, writes: [] }, origin)
        return isPossible ? undefined : "no clock can show its timestamp"
      },
      retire: causal.retire,
      snapshots: {
        element: Element,
        take: () => [...registers.entries(), ...causal.take()],
        merge: (elements) => {
          for (const [key, value, version] of elements.filter(isList)) {
            clock.observe(version[0])
            registers.apply([[key, value]], version)
          }
          causal.merge(elements.flatMap((element) => (isList(element) ? [] : [element])))
        }
      }
    })

    return {
      txn: Effect.fnUntraced(function* ({ txn }) {
        if (txn.every(([f]) => f === "r")) {
          const read = registers.execute([txn]).completed[0]!
          yield* replication.durable
          return { txn: read }
        }
        yield* mayAbort
        let done: ReturnType<typeof registers.execute>["completed"][number] = []
        yield* replication.appendWith((origin) => {
          const { completed, writes } = registers.execute([txn])
          const at = clock.now()
          done = completed[0]!
          registers.apply(writes, [at, self, origin.incarnation])
          return { at, after: causal.commit(origin), writes }
        })
        yield* replication.durable
        return { txn: done }
      })
    }
  })
)

/** The writes of a transaction, their time, and the transactions that have to be applied before. */
const WriteSet = Schema.Struct({
  at: HybridLogicalClock.Timestamp,
  after: CausalOrder.After,
  writes: Registers.Writes
})
type WriteSet = typeof WriteSet.Type

/** A version: time, node and incarnation. It is unique, and orders all transactions. */
const Version = Schema.Tuple([HybridLogicalClock.Timestamp, Count, Incarnation])
type Version = typeof Version.Type

const compareVersions = (a: Version, b: Version): number =>
  HybridLogicalClock.compare(a[0], b[0]) || a[1] - b[1] || a[2] - b[2]

/** An element of a snapshot: a register with its version, or a position in the causal order. */
const Element = Schema.Union([Schema.Tuple([Json, Json, Version]), CausalOrder.Element(WriteSet)])
