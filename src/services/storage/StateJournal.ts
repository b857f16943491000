/** Journals: logs of the changes to a node's state, from which the node recovers the state after a crash. */
import { Effect, Fiber, FiberSet, MutableRef, Option, type Schema, type Scope } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import { Durability, Storage } from "./Storage.ts"
import * as Backpressure from "./Backpressure.ts"
import { StorageError } from "./StorageError.ts"
import { durably } from "./Durability.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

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
  const backpressure = yield* Backpressure.make(log.sync)
  const inBackground = yield* FiberSet.makeRuntime()
  const limits = yield* NodeLimits
  const compactAbove = MutableRef.make(limits.journalRecords)

  const compactIfLong = (): void => {
    if (compacted !== undefined && log.length > compactAbove.current) {
      limits.reached("journalRecords")
      const changes = compacted()
      MutableRef.set(compactAbove, Number.POSITIVE_INFINITY)
      // After a failure the old journal is still valid, and the next attempt waits until that has doubled.
      const allowDoubling = Effect.sync(() => MutableRef.set(compactAbove, limits.journalRecords + 2 * log.length))
      inBackground(log.replace(changes).pipe(Effect.catch(logFailedCheckpoint), Effect.andThen(allowDoubling)))
    }
  }

  return {
    appendIf: (decide) =>
      Effect.sync(() => {
        const [result, change] = decide()
        if (Option.isSome(change)) {
          log.append(change.value)
          backpressure.countUnsafe()
          compactIfLong()
        }
        return result
      }),
    hasRoomUnsafe: backpressure.hasRoomUnsafe,
    durable: inTime(backpressure.sync)
  }
})

const logFailedCheckpoint = ({ text }: StorageError): Effect.Effect<void> =>
  Effect.logWarning("Could not write a checkpoint", text)

/** The journal of a replicated state machine. It is written within the machine's steps, so its writes are functions. */
export interface CheckpointedJournal<A> {
  /** Appends a record, without I/O. */
  appendUnsafe(record: A): void

  /**
   * Starts to replace all records with the given ones, and logs a failure. After a failure the next `sync` writes a new
   * checkpoint: the state may include something that was never appended, such as a snapshot from another node.
   */
  checkpointUnsafe(records: Iterable<A>): void

  /** Whether the journal has more than this many records, and the last checkpoint is on the disk. */
  isLongerThan(length: number): boolean

  /** Whether the disk keeps up, see `Backpressure`. If it does not, the machine should be given no input. */
  hasRoomUnsafe(): boolean

  /** Completes when everything appended or checkpointed before is on the disk. */
  readonly sync: Effect.Effect<void, StorageError>
}

/**
 * Opens the journal of a replicated state machine until the scope closes, and returns the records that it held, in
 * order. A checkpoint of the state periodically replaces the records. Fails if the disk fails, or if `isOurs` finds a
 * record of another cluster. After a checkpoint has failed, `renew` must start another with the current state.
 */
export const openCheckpointed = Effect.fn("StateJournal.openCheckpointed")(function* <A>(
  name: string,
  record: Schema.Codec<A, Schema.Json>,
  isOurs: (record: A) => boolean,
  renew: Effect.Effect<void>
): Effect.fn.Return<
  { readonly journal: CheckpointedJournal<A>; readonly recovered: ReadonlyArray<A> },
  StorageError,
  Storage | Scope.Scope
> {
  const { log, recovered } = yield* (yield* Storage).open(name, record)
  if (!recovered.every(isOurs)) {
    return yield* new StorageError({ text: `the log "${name}" on this disk is of a cluster of other nodes` })
  }
  const inBackground = yield* FiberSet.makeRuntime<never, void, StorageError>()
  const lastCheckpoint = MutableRef.make(inBackground(Effect.void))
  /** Also waits for a checkpoint that begins meanwhile, because later records may depend on it. */
  const written: Effect.Effect<void, StorageError> = Effect.suspend(() => {
    const awaited = lastCheckpoint.current
    return (
      awaited.pollUnsafe() ??
      Effect.flatMap(Fiber.join(awaited), () => (lastCheckpoint.current === awaited ? Effect.void : written))
    )
  })

  const writtenOrRenewed = Effect.catch(written, () => Effect.andThen(renew, written))
  const backpressure = yield* Backpressure.make(Effect.andThen(writtenOrRenewed, log.sync))

  const journal: CheckpointedJournal<A> = {
    appendUnsafe: (record) => {
      log.append(record)
      backpressure.countUnsafe()
    },
    checkpointUnsafe: (records) => {
      MutableRef.set(lastCheckpoint, inBackground(Effect.tapError(log.replace(records), logFailedCheckpoint)))
      backpressure.countUnsafe()
    },
    isLongerThan: (length) => lastCheckpoint.current.pollUnsafe()?._tag === "Success" && log.length > length,
    hasRoomUnsafe: backpressure.hasRoomUnsafe,
    sync: backpressure.sync
  }
  return { journal, recovered }
})
