/** Replication as solutions use it: a shared state, its topology and flush policy, and orders of items. */
export * as CausalOrder from "./CausalOrder.ts"
export * as Flush from "./Flush.ts"
export * as HybridLogicalClock from "./HybridLogicalClock.ts"
export * as Replicated from "./Replicated.ts"
export type { Origin } from "./Replication.ts"
export * as Topology from "./Topology.ts"
export { Count, VersionVector } from "./VersionVector.ts"
