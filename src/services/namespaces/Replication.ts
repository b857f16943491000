/** Replicated logs with callbacks: every node receives the items of every node's log once, in that log's order. */
import type { Effect, Scope } from "effect"
import type { Node } from "../Node.ts"
import * as Replication from "../replication/Replication.ts"
import { withAnyTimers } from "../shared/withAnyTimers.ts"
import type { Storage } from "../storage/Storage.ts"
import type { StorageError } from "../storage/StorageError.ts"

export type {
  AtFlush,
  ConditionalReplication,
  Options,
  Origin,
  Replication,
  Snapshots
} from "../replication/Replication.ts"

/** Joins the replication of the log called `name`. It ends with the scope, and uses the context's `Timers`, if any. */
export const make = <A, S = never>(
  options: Replication.Options<A, S, unknown>
): Effect.Effect<Replication.ConditionalReplication<A>, StorageError, Node | Storage | Scope.Scope> =>
  withAnyTimers(Replication.make(options))
