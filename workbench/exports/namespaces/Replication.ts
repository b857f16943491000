/** Replicated logs with callbacks: every node receives the items of every node's log once, in that log's order. */
import type { Effect, Scope } from "effect"
import type { Node } from "../../../src/services/Node.ts"
import * as Replication from "../../../src/services/replication/Replication.ts"
import type { Storage } from "../../../src/services/storage/Storage.ts"
import type { StorageError } from "../../../src/services/storage/StorageError.ts"
import { withAnyTimers } from "./withAnyTimers.ts"

export type {
  AtFlush,
  ConditionalReplication,
  Options,
  Origin,
  Replication,
  Snapshots
} from "../../../src/services/replication/Replication.ts"

/** Joins the replication of the log called `name`. It ends with the scope, and uses the context's `Timers`, if any. */
export const make = <A, S = never>(
  options: Replication.Options<A, S>
): Effect.Effect<Replication.ConditionalReplication<A>, StorageError, Node | Storage | Scope.Scope> =>
  withAnyTimers(Replication.make(options))
