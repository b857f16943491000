/** Journals: logs of the changes to a node's state, from which the node recovers the state after a crash. */
import { Effect, FiberSet, MutableRef, Option, type Schema, type Scope } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import { Durability, Storage } from "./Storage.ts"
import * as Backpressure from "./Backpressure.ts"
import * as Compaction from "./Compaction.ts"
import type { StorageError } from "./StorageError.ts"
import { durably } from "./Durability.ts"

/** The journal of a strategy on a single node, as durable as `Durability` requires. */
export interface StateJournal<A> {
  /**
   * Runs `decide`, which may change the state, and records the change that it returns. Both happen in one step, so the
   * journal has the changes in the order in which they were made.
   */
  appendIf<B>(decide: () => readonly [result: B, change: Option.Option<A>]): Effect.Effect<B>

  /** Whether the disk keeps up, see `Backpressure`. If it does not, {@link withAnswer} refuses a change. */
  hasRoomUnsafe(): boolean

  /**
   * Completes when all recorded changes are as durable as `Durability` requires. A request that made a change, or whose
   * answer shows a change, must wait for this effect. Fails with `Timeout` after `Policy.DurableTimeout`, and with
   * `Crash` if the disk fails.
   */
  readonly durable: Effect.Effect<void, RpcError>
}

/**
 * Replaces the result of a decision by the effect that answers the client. That effect waits until the journal is
 * durable. If there is no room for the change, the change is dropped, and the effect refuses the request.
 */
export const withAnswer = <B, A>(
  journal: Pick<StateJournal<A>, "durable" | "hasRoomUnsafe">,
  [result, change]: readonly [result: B, change: Option.Option<A>]
): readonly [answer: Effect.Effect<B, RpcError>, change: Option.Option<A>] =>
  Option.isNone(change) || journal.hasRoomUnsafe()
    ? [Effect.mapEager(journal.durable, () => result), change]
    : [Backpressure.refuse, Option.none()]

/** Records nothing. Everything is durable at once. */
const inMemory: StateJournal<unknown> = {
  appendIf: (decide) => Effect.sync(() => decide()[0]),
  hasRoomUnsafe: () => true,
  durable: Effect.void
}

/**
 * Opens the journal called `name` until the scope closes, and repeats the changes in it with `redo`, in order. Unless
 * `Durability` is `synced`, it is {@link inMemory}.
 *
 * `compacted` returns changes that build the current state from an empty one. They replace the journal whenever it has
 * doubled, so its size follows the state, not the history. The state must change only within `appendIf`.
 */
export const open = Effect.fn("StateJournal.open")(function* <A>(
  name: string,
  change: Schema.Codec<A, Schema.Json>,
  redo: (change: A) => void,
  compacted?: () => ReadonlyArray<A>
): Effect.fn.Return<StateJournal<A>, StorageError, Storage | Scope.Scope> {
  const durability = yield* Durability
  if (durability !== "synced") {
    return inMemory
  }
  const { log, recovered } = yield* (yield* Storage).open(name, change)
  recovered.forEach(redo)
  const inTime = yield* durably(durability)
  const backpressure = yield* Backpressure.make(log, log.sync)
  const inBackground = yield* FiberSet.makeRuntime()
  const limits = yield* NodeLimits
  /** Undefined while a checkpoint is being written. */
  const last = MutableRef.make<Compaction.Compacted | undefined>({ maxLength: limits.journalRecords, size: 0 })

  const compactIfLong = (): void => {
    if (compacted !== undefined && last.current !== undefined && Compaction.isDue(limits, log, last.current)) {
      MutableRef.set(last, undefined)
      // After a failure the old journal is still valid, and the next attempt waits until that has doubled.
      const allowDoubling = Effect.sync(() =>
        MutableRef.set(last, { maxLength: limits.journalRecords + 2 * log.length, size: log.size ?? 0 })
      )
      inBackground(log.replace(compacted()).pipe(Effect.catch(Compaction.logFailure), Effect.andThen(allowDoubling)))
    }
  }

  return {
    appendIf: (decide) =>
      Effect.sync(() => {
        const [result, change] = decide()
        if (Option.isSome(change)) {
          backpressure.appendUnsafe(change.value)
          compactIfLong()
        }
        return result
      }),
    hasRoomUnsafe: backpressure.hasRoomUnsafe,
    durable: inTime(backpressure.sync)
  }
})
