/** Keeps a replica on its node's disk: a checkpoint of the application's state, and the items that followed it. */
import { Effect, FiberSet, Ref, Result, Schema, type Scope } from "effect"
import { Json } from "../../../protocol/Json.ts"
import { NodeId } from "../../../protocol/NodeId.ts"
import { nowMillis } from "../../Time.ts"
import * as FoldCodec from "../../shared/FoldCodec.ts"
import { Incarnation } from "../../shared/Incarnation.ts"
import * as MessageBudget from "../../shared/MessageBudget.ts"
import type { Storage } from "../../storage/Storage.ts"
import * as Journal from "../../storage/Journal.ts"
import type { StorageError } from "../../storage/StorageError.ts"
import { type Common, ownLog } from "../replica/Common.ts"
import { LogName } from "../replica/Gossip.ts"
import * as Logs from "../replica/Logs.ts"
import type { Action, Event, Of } from "../replica/ReplicaEvent.ts"
import { Count, VersionVector } from "../VersionVector.ts"
import type { Application } from "./Application.ts"

export interface ReplicaJournal extends Pick<Journal.Journal<unknown>, "admitUnsafe" | "refusalUnsafe"> {
  /** The content of the journal when it was opened. Undefined if it was empty. */
  readonly recovered: Recovered | undefined
  /** Records the changes of a step, once the application has applied them. The disk is written in the background. */
  record(event: Event, actions: ReadonlyArray<Action>): void
  /** Why a peer's snapshot cannot be recorded now: its checkpoint would lose data of the items that this node has. */
  flawUnsafe(): FoldCodec.Flaw | undefined
  /** Completes once every step recorded so far is on the disk. */
  readonly sync: Effect.Effect<void, StorageError>
}

/** What a journal recovers: the fields of the event `Started`, and the elements of the application's state. */
export interface Recovered extends Omit<Of<"Started">, "_tag"> {
  readonly elements: Logs.Items
}

/** The journal of a node without a disk. */
export const none: ReplicaJournal = {
  recovered: undefined,
  record: () => {},
  flawUnsafe: () => undefined,
  admitUnsafe: () => true,
  refusalUnsafe: () => undefined,
  sync: Effect.void
}

/**
 * Opens the journal of the log called `name`, until the scope closes. Fails if the application refuses its checkpoint,
 * or an item that this node wrote. A strict application refuses the items of other nodes too.
 */
export const open = Effect.fnUntraced(function* (
  name: string,
  replica: Common,
  application: Omit<Application<unknown>, "write">
): Effect.fn.Return<ReplicaJournal, StorageError, Storage | Scope.Scope> {
  const { hasSnapshots, limits, millis, nodeIds, self } = replica.settings
  /** The earliest time at which a failed checkpoint may be written again. */
  const renewAt = yield* Ref.make(-Infinity)
  const runFork = yield* FiberSet.makeRuntime<never>()

  const write = (state: Logs.Items): void => checkpointUnsafe([checkpointOf(nodeIds, replica.logs)], state)

  /**
   * Replaces all entries by a checkpoint. If writing it fails, the next `sync` calls `renew`. `screen` may postpone a
   * checkpoint that would only shorten the journal.
   */
  const checkpoint = (screen: Journal.Journal<unknown>["unlessTooLarge"] = Result.succeed): void => {
    if (hasSnapshots) {
      Result.match(Result.flatMap(application.take(), screen), { onSuccess: write, onFailure: journal.postponeUnsafe })
    }
  }

  /** Writes a checkpoint if `takeAnyway` can. Nothing else records a peer's snapshot, or renews a failed checkpoint. */
  const checkpointAnyway = (): void =>
    Result.match(application.takeAnyway(), {
      onSuccess: ({ elements, flaw }) => {
        write(elements)
        if (flaw !== undefined) {
          runFork(FoldCodec.report(flaw, FoldCodec.needsSnapshot))
        }
      },
      onFailure: journal.postponeUnsafe
    })

  const renew = Effect.gen(function* () {
    const now = yield* nowMillis
    if (yield* Ref.modify(renewAt, (at) => (now < at ? [false, at] : [true, now + millis.retryCheckpointEvery]))) {
      checkpointAnyway()
    }
  })

  const isOurs = (entry: typeof Entry.Type) =>
    "nodeIds" in entry ? entry.nodeIds.join() === nodeIds.join() : nodeIds.includes(entry.node)
  const refusalOf = (entry: typeof Entry.Type): string | undefined => {
    if ("view" in entry) {
      return application.refusalOf(entry.elements ?? [])
    }
    const log: LogName = [nodeIds.indexOf(entry.node), entry.incarnation]
    const refusalOfItem = entry.node === self ? application.refusalOfOwnItem : application.refusalOfPeerItem
    return Journal.firstRefusal(entry.items, (item, index) =>
      Logs.isTombstone(item, log, entry.first + index) ? undefined : refusalOfItem(item)
    )
  }
  const refusals = { records: () => refusalOf, elements: application.refusalOf }
  const fold = { name, kind: "replica", isWrite: hasItem } as const
  const { checkpointUnsafe, elements, journal, recovered } = yield* Journal.open(fold, Entry, isOurs, renew, refusals)
  const isNew = recovered.length === 0

  /** Whether an action changes the application's state other than by items, so only a checkpoint can record it. */
  const needsCheckpoint = ({ _tag }: Action): boolean =>
    (_tag === "Retired" || _tag === "Settled") && application.observesSettling

  /** Journals items in records of at most a message's size, as a closing gap delivers many messages' items at once. */
  const append = (log: LogName, from: number, all: Logs.Items): void => {
    let first = from
    for (const items of MessageBudget.partsOf(all, MessageBudget.of(limits))) {
      journal.appendUnsafe({ ...application.originOf(log), first, items })
      first += items.length
    }
  }

  return {
    recovered: isNew ? undefined : recover(recovered, elements, nodeIds),
    record: (event, actions) => {
      if (event._tag === "Started") {
        // The items that a node delivers at its start are already in its journal, so they are not recorded again.
        return isNew ? undefined : checkpoint()
      }
      if (event._tag === "Appended") {
        const own = ownLog(replica)
        append(Logs.nameOf(own), own.count - 1, [event.item])
      }
      for (const action of actions) {
        if (action._tag === "Deliver") {
          append(action.log, action.first, action.items)
        }
      }
      if (hasSnapshots && actions.some(({ _tag }) => _tag === "Merge")) {
        checkpointAnyway()
      } else if (actions.some(needsCheckpoint)) {
        checkpoint()
      } else if (journal.isCheckpointDue()) {
        checkpoint(journal.unlessTooLarge)
      }
    },
    flawUnsafe: () =>
      replica.logs.all.some(({ count }) => count > 0)
        ? Result.getOrUndefined(Result.flip(application.takeAnyway()))
        : undefined,
    admitUnsafe: journal.admitUnsafe,
    refusalUnsafe: journal.refusalUnsafe,
    sync: journal.sync
  }
})

/** The record of a checkpoint. `version` says how many items of each log in `view.logs` the stored state includes. */
const Checkpoint = Schema.Struct({
  nodeIds: Schema.Array(NodeId),
  view: Schema.Struct({
    logs: Schema.Array(LogName),
    /** The retired logs, which `logs` omits. Each has its node, its incarnation and its final count. */
    retired: Schema.optionalKey(Schema.Array(Schema.Tuple([Count, Incarnation, Count])))
  }),
  version: VersionVector,
  /** The application's state. Only journals before version 2 of the format contain this field. */
  elements: Schema.optionalKey(Schema.Array(Json))
})

/** The record of consecutive items of one log, the first of which has the number `first`. */
const Items = Schema.Struct({ node: NodeId, incarnation: Incarnation, first: Count, items: Schema.Array(Json) })

const Entry = Schema.Union([Checkpoint, Items])

/** Whether a record has an item, or a state that includes one. */
const hasItem = (entry: typeof Entry.Type): boolean =>
  "items" in entry || entry.version.some(Boolean) || (entry.view.retired ?? []).some(([, , count]) => count > 0)

const checkpointOf = (nodeIds: ReadonlyArray<NodeId>, { all }: Logs.Logs): typeof Checkpoint.Type => {
  const unretired = all.filter(({ isRetired }) => !isRetired)
  const retired = all
    .filter(({ isRetired }) => isRetired)
    .map(({ count, incarnation, node }) => [node, incarnation, count] as const)
  return { nodeIds, view: { logs: unretired.map(Logs.nameOf), retired }, version: unretired.map(({ count }) => count) }
}

const recover = (
  entries: ReadonlyArray<typeof Entry.Type>,
  elements: Logs.Items,
  nodeIds: ReadonlyArray<NodeId>
): Recovered => {
  const checkpoint = entries.findLast((entry) => "view" in entry)
  const { logs = [], retired: stored = [] } = checkpoint?.view ?? {}
  const retired = stored.map(([node, incarnation, count]) => [[node, incarnation], count] as const)
  return {
    includes: [...logs.map((log, index) => [log, checkpoint!.version[index]!] as const), ...retired],
    retired,
    elements: checkpoint?.elements ?? elements,
    runs: entries.flatMap((entry) =>
      "items" in entry ? [[[nodeIds.indexOf(entry.node), entry.incarnation], entry.first, entry.items] as const] : []
    )
  }
}
