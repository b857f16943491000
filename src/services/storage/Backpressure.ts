/**
 * Bounds the records that a journal keeps in memory while its disk hangs or fails, by their number and their size.
 *
 * A state machine appends records within its step, where it can neither wait nor fail. So the node asks beforehand
 * whether there is room. If there is none, it refuses a client's write, and drops a peer's message as the network may.
 */
import { Effect, FiberHandle, type Scope } from "effect"
import { TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as Quota from "../shared/Quota.ts"
import type { StorageLog } from "./LogFile.ts"
import type { StorageError } from "./StorageError.ts"

export interface Backpressure<A> {
  /** Appends a record to the log, and counts it. */
  appendUnsafe(record: A): void

  /** Counts a checkpoint as one record. Its size is that of the state, and must not make the node refuse writes. */
  countCheckpointUnsafe(): void

  /**
   * Whether the records that wait for the disk are within their limits. From half of a limit on, it also starts a sync
   * in the background: a node that only receives items from peers, or refuses all writes, has no other reason to.
   */
  hasRoomUnsafe(): boolean

  /** The sync of the journal. Once it has succeeded, the records that were counted before it no longer wait. */
  readonly sync: Effect.Effect<void, StorageError>
}

/** Refuses a write for which there is no room. The error is definite, so the write must not have changed anything. */
export const refuse: Effect.Effect<never, TemporarilyUnavailable> = Effect.failSync(
  () => new TemporarilyUnavailable({ text: "too many records are already waiting for the disk" })
)

/** Watches the log of a journal, given the journal's sync, until the scope closes. */
export const make = Effect.fnUntraced(function* <A>(
  log: StorageLog<A>,
  syncJournal: Effect.Effect<void, StorageError>
): Effect.fn.Return<Backpressure<A>, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const inBackground = yield* FiberHandle.makeRuntime<never>()
  const quota = Quota.make(limits, "records", "unwrittenRecords", "unwrittenCharacters")
  /** The totals that have left the quota. Not a `Ref`, because they change together with it. */
  const written = { items: 0, characters: 0 }

  const sync = Effect.suspend(() => {
    const upTo = { items: written.items + quota.items, characters: written.characters + quota.characters }
    return Effect.map(syncJournal, () => {
      // Syncs overlap, so a later one may have ended first.
      if (upTo.items > written.items) {
        quota.remove(upTo.items - written.items, upTo.characters - written.characters)
        Object.assign(written, upTo)
      }
    })
  })

  return {
    appendUnsafe: (record) => {
      const before = log.size ?? 0
      log.append(record)
      quota.add(1, (log.size ?? 0) - before)
    },
    countCheckpointUnsafe: () => quota.add(1),
    hasRoomUnsafe: () => {
      if (2 * quota.items >= limits.unwrittenRecords || 2 * quota.characters >= limits.unwrittenCharacters) {
        // After a failure, the next call tries again.
        inBackground(Effect.ignore(sync), { onlyIfMissing: true })
      }
      return quota.refusal() === undefined
    },
    sync
  }
})
