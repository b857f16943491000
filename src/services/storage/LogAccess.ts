/** Coordinates the users of one log: it belongs to at most one fold, and is never opened during a write. */
import { Context, Effect, Ref, type Scope, Semaphore } from "effect"
import { StorageError } from "./StorageError.ts"

export interface LogAccess {
  /** Runs the effect that opens the file. Fails for a fold while another fold has the log open. */
  open<A, R>(
    openFile: Effect.Effect<A, StorageError, R>,
    isFold: boolean
  ): Effect.Effect<A, StorageError, R | Scope.Scope>

  /** Runs a write. Opening the file would cut off an unfinished write or remove a checkpoint, so `open` waits. */
  readonly write: <A>(writeFile: Effect.Effect<A, StorageError>) => Effect.Effect<A, StorageError>
}

/**
 * The name of the log that a fold is opening. It is a reference, so it passes through every `Storage` that wraps
 * another. If such a wrapper opens a log of another name, that log does not count as the fold's log.
 */
export const LogOfFold = Context.Reference<string | undefined>("glomers/services/LogAccess/LogOfFold", {
  defaultValue: () => undefined
})

/** Makes the access that all users of the log called `name` share. */
export const make = Effect.fnUntraced(function* (name: string): Effect.fn.Return<LogAccess> {
  const { withPermit } = yield* Semaphore.make(1)
  const hasFold = yield* Ref.make(false)

  const openForFold = Effect.fnUntraced(function* <A, R>(openFile: Effect.Effect<A, StorageError, R>) {
    if (yield* Ref.get(hasFold)) {
      return yield* new StorageError({
        text: `the log "${name}" already belongs to a fold: give each fold its own name`
      })
    }
    const opened = yield* openFile
    yield* Effect.acquireRelease(Ref.set(hasFold, true), () => Ref.set(hasFold, false))
    return opened
  })

  return { open: (openFile, isFold) => withPermit(isFold ? openForFold(openFile) : openFile), write: withPermit }
})
