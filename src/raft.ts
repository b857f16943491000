/**
 * A state machine that is replicated by Raft: all nodes apply the same operations in the same order, as long as a
 * majority can communicate. If the order does not matter, `glomers/replication` costs less and works in every
 * partition.
 *
 * @module glomers/raft
 */
export * as Raft from "./services/namespaces/Raft.ts"
export * as Timing from "./services/raft/Timing.ts"
