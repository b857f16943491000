/** Keeps a replica on its node's disk: a checkpoint of the application's state, and the items that followed it. */
import { Clock, Effect, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { NodeId } from "../../protocol/NodeId.ts"
import { Count, VersionVector } from "./VersionVector.ts"
import { logged } from "../Timers.ts"
import { Incarnation } from "../Incarnation.ts"
import { openCheckpointed } from "../storage/Journal.ts"
import { LogName } from "./Gossip.ts"
import type { Included } from "./Replica.ts"

/** `version` counts the items of `view.logs` that the state includes. Earlier releases also wrote `view.retired`. */
const Checkpoint = Schema.Struct({
  nodeIds: Schema.Array(NodeId),
  view: Schema.Struct({
    logs: Schema.Array(LogName),
    /** Closed logs that were identical on all nodes, with their counts. */
    retired: Schema.optionalKey(Schema.Array(Schema.Tuple([Count, Incarnation, Count])))
  }),
  version: VersionVector,
  elements: Schema.Array(Json)
})

/** Items of one log, the first of which has the number `first`. */
const Items = Schema.Struct({ node: NodeId, incarnation: Incarnation, first: Count, items: Schema.Array(Json) })

const Entry = Schema.Union([Checkpoint, Items])

/** Opens the journal of a log. `renew` makes a checkpoint of the current state. */
export const open = Effect.fnUntraced(function* (
  name: string,
  nodeIds: ReadonlyArray<NodeId>,
  renew: Effect.Effect<void>
) {
  const scope = yield* Effect.scope
  /** When the state may be written again. On the monotonic clock, as the wall clock may be set back for hours. */
  let nextNanos = 0n
  const renewSeldom = Effect.gen(function* () {
    const now = yield* Clock.monotonicTimeNanos
    if (now >= nextNanos) {
      nextNanos = now + renewalNanos
      yield* renew
    }
  })
  const { journal, recovered } = yield* openCheckpointed(
    name,
    Entry,
    (entry) => ("nodeIds" in entry ? entry.nodeIds.join() === nodeIds.join() : nodeIds.includes(entry.node)),
    renewSeldom
  )
  let checkpointed = 0

  return {
    /** The content of the journal when it was opened. Undefined if it was empty. */
    recovered: recovered.length === 0 ? undefined : recover(recovered, nodeIds),
    append: journal.append,
    /** Whether the journal has become so long that another checkpoint is worth its cost. */
    isLong: (): boolean => journal.isLongerThan(minEntries + 2 * checkpointed),
    /** Replaces all entries by a checkpoint, in the background. If that fails, the next `sync` tries again. */
    checkpoint: (includes: Included, elements: ReadonlyArray<Schema.Json>): Effect.Effect<void> => {
      checkpointed = elements.length
      const view = { logs: includes.map(([name]) => name) }
      return journal.checkpoint([{ nodeIds, view, version: includes.map(([, count]) => count), elements }]).pipe(
        Effect.catch(({ text }) => Effect.logWarning("Could not write a checkpoint", text)),
        logged("a checkpoint"),
        Effect.forkIn(scope),
        Effect.asVoid
      )
    },
    /** Completes once every entry appended so far is on the disk, or a checkpoint that includes it. */
    sync: journal.sync
  }
})

/** While the disk keeps failing, not every request should encode the whole state. */
const renewalNanos = 100_000_000n

/** Without a checkpoint, the journal may grow to this many entries. A starting node reads them quickly. */
const minEntries = 1_000

/** The event with which a replica starts, and the state that it includes. */
const recover = (entries: ReadonlyArray<typeof Entry.Type>, nodeIds: ReadonlyArray<NodeId>) => {
  const checkpoint = entries.findLast((entry) => "elements" in entry)
  const { logs = [], retired = [] } = checkpoint?.view ?? {}
  return {
    includes: [
      ...logs.map((log, index) => [log, checkpoint!.version[index]!] as const),
      ...retired.map(([node, incarnation, count]) => [[node, incarnation], count] as const)
    ],
    elements: checkpoint?.elements ?? [],
    runs: entries.flatMap((entry) =>
      "items" in entry ? [[[nodeIds.indexOf(entry.node), entry.incarnation], entry.first, entry.items] as const] : []
    )
  }
}
