/**
 * Replication as solutions use it: a shared state, its topology and flush policy, and orders of items.
 *
 * Each layer calls only the next one: `Replicated` (a pure fold), `Replication` (callbacks), the folder `shell`
 * (timers, network and disk), and the folder `replica` (the protocol). Begin with `replica/Replica.ts`.
 */
export * as CausalOrder from "./CausalOrder.ts"
export * as Flush from "./Flush.ts"
export * as HybridLogicalClock from "./HybridLogicalClock.ts"
export * as Replicated from "./Replicated.ts"
export type { Origin } from "./Replication.ts"
export * as Topology from "./Topology.ts"
export { Count, VersionVector } from "./VersionVector.ts"
