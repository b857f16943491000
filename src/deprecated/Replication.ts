/** `Replication.make` with its released type, which does not name the service `Timers`. */
import type { Effect, Scope } from "effect"
import type { Node } from "../services/Node.ts"
import * as Replication from "../services/replication/Replication.ts"
import type { Storage } from "../services/storage/Storage.ts"
import type { StorageError } from "../services/storage/StorageError.ts"
import { withAnyTimers } from "./withAnyTimers.ts"

/** Joins the replication of the log called `name`. It ends with the scope, and uses the context's `Timers`, if any. */
export const make = <A, S = never>(
  options: Replication.Options<A, S, unknown>
): Effect.Effect<Replication.ConditionalReplication<A>, StorageError, Node | Storage | Scope.Scope> =>
  withAnyTimers(Replication.make(options))
