/** The topologies and flushes that replication is tested with, and the result that all of them must reach. */
import { assert } from "@effect/vitest"
import * as Flush from "../../../../../src/services/replication/Flush.ts"
import * as Topology from "../../../../../src/services/replication/Topology.ts"
import * as Cluster from "./Cluster.ts"

export const topologies: { readonly [name: string]: Topology.Topology } = {
  direct: Topology.direct,
  star: Topology.star,
  hubs: Topology.hubs,
  tree: Topology.tree(2),
  ring: Topology.ring,
  nobody: Topology.neighbours(() => ({ targets: [] }))
}

export const flushes: { readonly [name: string]: Flush.Flush } = {
  immediately: Flush.immediately,
  after: Flush.after("100 millis"),
  grid: Flush.onGrid("400 millis", "50 millis")
}

/** Every node has delivered the items of every other node, once and in order. */
export const isWhole = ({ replicas }: Cluster.Cluster, appended: ReadonlyArray<ReadonlyArray<number>>) => {
  for (const [self, replica] of replicas.entries()) {
    assert.deepStrictEqual(
      replica.replication.version,
      appended.map(({ length }) => length)
    )
    for (const [origin, items] of appended.entries()) {
      assert.deepStrictEqual(Cluster.deliveredOf(replica, `n${origin}`), origin === self ? [] : items)
    }
  }
}
