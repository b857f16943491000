import { Effect } from "effect"
import * as MessageBudget from "./MessageBudget.ts"
import { NodeLimits } from "./NodeLimits.ts"

/**
 * Returns as many of the first items as belong in one message, so that a long backlog is sent in several. The items are
 * JSON. The first item is always returned, however long it is.
 */
export const firstBatch = <A>(items: ReadonlyArray<A>): Effect.Effect<ReadonlyArray<A>> =>
  Effect.map(NodeLimits, (limits) => MessageBudget.firstPart(items, MessageBudget.of(limits)))
