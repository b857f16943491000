/** Stores the items of a replica's peers. No client waits for those, so otherwise only one disk might hold them. */
import { Effect, Latch, type Scope } from "effect"
import { lastWriteTimeout } from "../../storage/Durability.ts"
import type { StorageError } from "../../storage/StorageError.ts"
import { TestHooks } from "../../TestHooks.ts"
import { forkLogged } from "../../Timers.ts"

/**
 * Returns the effect that asks for a sync within {@link delay}. The journal is also synced when the scope closes. A
 * failed sync is repeated, and the journal's folder logs the failure.
 */
export const start = Effect.fnUntraced(function* (
  sync: Effect.Effect<void, StorageError>
): Effect.fn.Return<Effect.Effect<unknown>, never, Scope.Scope> {
  const isDue = yield* Latch.make()
  const { endOfLastSync } = yield* TestHooks
  yield* Effect.addFinalizer(() => Effect.exit(Effect.raceFirst(endOfLastSync, Effect.timeout(sync, lastWriteTimeout))))
  yield* Effect.all([isDue.await, Effect.sleep(delay), isDue.close, Effect.catch(sync, () => isDue.open)]).pipe(
    Effect.forever,
    forkLogged("the sync of a replica")
  )
  return isDue.open
})

/** The items that arrive within this time share one sync. */
const delay = "1 second"
