/**
 * Bounds the records that a journal keeps in memory while its disk hangs or fails.
 *
 * A state machine appends records within its step, where it can neither wait nor fail. So the node asks beforehand
 * whether there is room. If there is none, it refuses a client's write, and drops a peer's message as the network may.
 */
import { Effect, FiberHandle, MutableRef, type Scope } from "effect"
import { TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import type { StorageError } from "./StorageError.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

export interface Backpressure {
  /** Counts a record or a checkpoint that the journal has accepted. */
  countUnsafe(): void

  /**
   * Whether fewer than `unwrittenRecords` wait for the disk. From half of that number on, it also starts a
   * sync in the background: a node that only receives items from peers, or refuses all writes, has no other reason to.
   */
  hasRoomUnsafe(): boolean

  /** The sync of the journal. Once it has succeeded, the records that were counted before it no longer wait. */
  readonly sync: Effect.Effect<void, StorageError>
}

/** Refuses a write for which there is no room. The error is definite, so the write must not have changed anything. */
export const refuse: Effect.Effect<never, TemporarilyUnavailable> = Effect.failSync(
  () => new TemporarilyUnavailable({ text: "too many records are already waiting for the disk" })
)

/** Watches a journal, given its sync, until the scope closes. */
export const make = Effect.fnUntraced(function* (
  syncJournal: Effect.Effect<void, StorageError>
): Effect.fn.Return<Backpressure, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const inBackground = yield* FiberHandle.makeRuntime<never>()
  // Not `Ref`s: a state machine counts and checks within its step. Both numbers stay in this function.
  const counted = MutableRef.make(0)
  const written = MutableRef.make(0)

  const sync = Effect.suspend(() => {
    const upTo = counted.current
    return Effect.map(syncJournal, () => void MutableRef.update(written, (before) => Math.max(before, upTo)))
  })

  return {
    countUnsafe: () => void MutableRef.increment(counted),
    hasRoomUnsafe: () => {
      if (counted.current - written.current >= limits.unwrittenRecords / 2) {
        // After a failure, the next call tries again.
        inBackground(Effect.ignore(sync), { onlyIfMissing: true })
      }
      return !limits.isReached("unwrittenRecords", counted.current - written.current)
    },
    sync
  }
})
