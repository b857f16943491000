/**
 * Delivers the items of every node to every node, despite lost messages and restarts. It suits nodes whose state can be
 * merged in any order, such as a set or a sum. If nodes have to agree on an order, see `glomers/raft`.
 *
 * @module glomers/replication
 */
export * as CausalOrder from "./namespaces/CausalOrder.ts"
export * as Flush from "../../src/services/replication/Flush.ts"
export * as HybridLogicalClock from "./namespaces/HybridLogicalClock.ts"
export * as RepairPolicy from "../../src/services/replication/RepairPolicy.ts"
export * as Replicated from "../../src/services/replication/Replicated.ts"
export * as Replication from "./namespaces/Replication.ts"
export * as Topology from "../../src/services/replication/Topology.ts"
export * as VersionVector from "./namespaces/VersionVector.ts"
