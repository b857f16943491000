/**
 * The journal of a replicated state machine: a checkpoint of its state, and the records that followed.
 *
 * A state may be longer than any string, so a checkpoint stores its elements in parts of bounded size. All parts are in
 * one new file, which replaces the old file atomically. So a crash never leaves only some of them.
 */
import { type Cause, Effect, Exit, FiberSet, Latch, MutableRef, Predicate, Schema, type Scope } from "effect"
import { Json } from "../../protocol/Json.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as MessageBudget from "../shared/MessageBudget.ts"
import * as Backpressure from "./Backpressure.ts"
import * as Compaction from "./Compaction.ts"
import { Storage } from "./Storage.ts"
import { StorageError } from "./StorageError.ts"

/** A state machine writes its journal within a step, so the writes are plain functions and not effects. */
export interface CheckpointedJournal<A> {
  /** Appends a record, without I/O. */
  appendUnsafe(record: A): void

  /**
   * Starts to replace the journal with these records and the elements of the application's state, and logs a failure.
   * After a failure the next `sync` writes a new checkpoint: the state may include something that was never appended,
   * such as a snapshot from another node.
   */
  checkpointUnsafe(records: Iterable<A>, elements?: ReadonlyArray<Schema.Json>): void

  /** Whether the last checkpoint is on the disk, and the next one is due for a journal of at most this many records. */
  isLongerThan(length: number): boolean

  /** Whether the disk keeps up, see `Backpressure`. If it does not, the machine should be given no input. */
  hasRoomUnsafe(): boolean

  /** Completes when everything appended or checkpointed before is on the disk. */
  readonly sync: Effect.Effect<void, StorageError>
}

export interface Opened<A> {
  readonly journal: CheckpointedJournal<A>
  /** The records that the journal held, in order. */
  readonly recovered: ReadonlyArray<A>
  /** The elements of its checkpoint. Before version 2 of the format, they were in one of the records instead. */
  readonly elements: ReadonlyArray<Schema.Json>
}

/**
 * Opens the journal called `name` until the scope closes. Fails if the disk fails, or if `isOurs` finds a record from
 * another cluster. After a checkpoint has failed, `renew` must start another with the current state.
 */
export const open = Effect.fn("CheckpointedJournal.open")(function* <A>(
  name: string,
  record: Schema.Codec<A, Schema.Json>,
  isOurs: (record: A) => boolean,
  renew: Effect.Effect<void>
): Effect.fn.Return<Opened<A>, StorageError, Storage | Scope.Scope> {
  const limits = yield* NodeLimits
  const { log, recovered: stored } = yield* (yield* Storage).open<A | Part>(name, Schema.Union([record, Part]))
  const recovered = stored.filter((entry): entry is A => !isPart(entry))
  if (!recovered.every(isOurs)) {
    return yield* new StorageError({ text: `the log "${name}" on this disk belongs to a cluster of other nodes` })
  }

  // Not a `Ref`: a state machine starts a checkpoint within its step.
  const last = MutableRef.make<LastCheckpoint>({ _tag: "Written", size: 0 })
  const hasEnded = yield* Latch.make(true)
  const inBackground = yield* FiberSet.makeRuntime()

  const checkpoint = (records: ReadonlyArray<A | Part>): void => {
    const writing = MutableRef.setAndGet(last, { _tag: "Writing" })
    hasEnded.closeUnsafe()
    const end = (exit: Exit.Exit<void, StorageError>) => {
      const outcome: LastCheckpoint = Exit.isSuccess(exit)
        ? { _tag: "Written", size: log.size ?? 0 }
        : { _tag: "Failed", cause: exit.cause }
      // The outcome of a checkpoint no longer matters once a later one has begun.
      return last.current === writing ? (MutableRef.set(last, outcome), hasEnded.open) : Effect.void
    }
    inBackground(log.replace(records).pipe(Effect.tapError(Compaction.logFailure), Effect.onExit(end), Effect.exit))
  }

  /** Also waits for a checkpoint that begins meanwhile, because later records may depend on it. */
  const written: Effect.Effect<void, StorageError> = Effect.suspend(() => {
    switch (last.current._tag) {
      case "Written":
        return Effect.void
      case "Writing":
        return Effect.andThen(hasEnded.await, written)
      case "Failed":
        return Effect.failCause(last.current.cause)
    }
  })
  const writtenOrRenewed = Effect.catch(written, () => Effect.andThen(renew, written))
  const backpressure = yield* Backpressure.make(log, Effect.andThen(writtenOrRenewed, log.sync))

  const journal: CheckpointedJournal<A> = {
    appendUnsafe: backpressure.appendUnsafe,
    checkpointUnsafe: (records, elements = []) => {
      checkpoint([...records, ...MessageBudget.partsOf(elements, MessageBudget.of(limits)).map((part) => ({ part }))])
      backpressure.countCheckpointUnsafe()
    },
    isLongerThan: (length) =>
      last.current._tag === "Written" && Compaction.isDue(limits, log, { maxLength: length, size: last.current.size }),
    hasRoomUnsafe: backpressure.hasRoomUnsafe,
    sync: backpressure.sync
  }
  return { journal, recovered, elements: stored.flatMap((entry) => (isPart(entry) ? entry.part : [])) }
})

type LastCheckpoint =
  | { readonly _tag: "Writing" }
  /** `size` is the journal's size just after the checkpoint. */
  | { readonly _tag: "Written"; readonly size: number }
  | { readonly _tag: "Failed"; readonly cause: Cause.Cause<StorageError> }

/** Consecutive elements of a checkpoint. */
const Part = Schema.Struct({ part: Schema.Array(Json) })
type Part = typeof Part.Type

const isPart = (record: unknown): record is Part => Predicate.hasProperty(record, "part")
