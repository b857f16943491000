/** Replicated logs with callbacks: every node receives the items of every node's log once, in that log's order. */
export type {
  AtFlush,
  ConditionalReplication,
  Options,
  Origin,
  Replication,
  Snapshots
} from "../services/replication/Replication.ts"
export { make } from "../deprecated/Replication.ts"
