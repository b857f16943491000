/**
 * Keeps the users of one log from spoiling each other's records. A log may be open several times, but each user knows
 * only the records that it has read or written itself. Its checkpoint would drop all others.
 */
import { Context, Effect, Ref, type Scope, Semaphore } from "effect"
import { StorageError } from "./StorageError.ts"

export interface LogAccess {
  /**
   * Runs the effect that opens the file, and returns its result and the guard for this user's writes. Fails for a fold
   * while another fold has the log open.
   */
  open<A, R>(
    openFile: Effect.Effect<A, StorageError, R>
  ): Effect.Effect<readonly [opened: A, guard: Guard], StorageError, R | Scope.Scope>
}

/** Runs a write. Fails instead if another user is a fold, or has written since this user opened the log. */
type Guard = <A>(write: Effect.Effect<A, StorageError>) => Effect.Effect<A, StorageError>

/** Whether a fold is opening the log. It is a reference, so it passes through every `Storage` that wraps another. */
export const IsFold = Context.Reference<boolean>("glomers/services/LogAccess/IsFold", { defaultValue: () => false })

/** Makes the access that all users of the log called `name` share. */
export const make = Effect.fnUntraced(function* (name: string): Effect.fn.Return<LogAccess> {
  // Opening a file cuts off an unfinished write and removes an unfinished checkpoint, so it must wait for their end.
  const { withPermit } = yield* Semaphore.make(1)
  const writes = yield* Ref.make(0)
  const hasFold = yield* Ref.make(false)
  const refuse = (reason: string) =>
    new StorageError({ text: `the log "${name}" ${reason}: give each fold and log its own name` })

  const open = Effect.fnUntraced(function* <A, R>(openFile: Effect.Effect<A, StorageError, R>) {
    const isFold = yield* IsFold
    if (isFold && (yield* Ref.get(hasFold))) {
      return yield* refuse("already belongs to a fold")
    }
    const opened = yield* openFile
    if (isFold) {
      yield* Effect.acquireRelease(Ref.set(hasFold, true), () => Ref.set(hasFold, false))
    }
    const knownWrites = yield* Ref.make(yield* Ref.get(writes))

    const admit = Effect.gen(function* () {
      if (!isFold && (yield* Ref.get(hasFold))) {
        return yield* refuse("already belongs to a fold")
      }
      if ((yield* Ref.get(knownWrites)) < (yield* Ref.get(writes))) {
        return yield* refuse("has another writer")
      }
      yield* Ref.set(knownWrites, yield* Ref.updateAndGet(writes, (count) => count + 1))
    })
    const guard: Guard = (write) => withPermit(Effect.andThen(admit, write))
    return [opened, guard] as const
  }, withPermit)

  return { open }
})
