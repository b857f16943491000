/**
 * Unique ids from a counter in each node: `n1-1a2b3c4d5e-42`. No messages and no store, so it is available in any
 * partition.
 *
 * A restarted node counts from 1 again, but under a new incarnation. An incarnation consists of the start time and
 * random bits, so two incarnations differ even if the clock was set back between them.
 */
import { Effect } from "effect"
import { UniqueIds } from "../../protocol/WorkloadCalls.ts"
import { makeIds } from "../../services/Incarnation.ts"

/** Ids stay unique if any number of nodes restart and their clocks jump. */
export const layer = UniqueIds.toLayer(
  Effect.map(makeIds, (nextId) => ({ generate: () => Effect.sync(() => ({ id: nextId() })) }))
)
