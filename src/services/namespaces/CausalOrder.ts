/**
 * Causal delivery: applies the items of other nodes in an order in which every cause precedes its effects. Items that
 * arrive before their causes wait. Concurrent items may be applied in different orders at different nodes.
 */
export * from "../replication/CausalOrder.ts"
export * from "../deprecated/CausalOrder.ts"
