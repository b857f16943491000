/**
 * The state of one node, as a pure fold over a log of items. With `Durability` `synced`, the log is on the node's disk,
 * and the state survives a crash. `glomers/replication` shares such a state between nodes.
 */
export { type Decision, type Fold, type Folded, local } from "../storage/Folded.ts"
