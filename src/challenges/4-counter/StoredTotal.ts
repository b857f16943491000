/** A total under a key of a store that only one node writes, even across its restarts. */
import { Clock, Effect, Schema } from "effect"
import type { RpcError } from "../../protocol/index.ts"
import { type Collection, Incarnation } from "../../services/index.ts"

/**
 * A stored total. Only one node writes its key, by compare-and-set from its last value, and the version counts these
 * writes, so a higher version is newer.
 *
 * Every value is unique, because it carries a version and the incarnation of its writer. A late duplicate of an old
 * request therefore changes nothing, not even after a crash, and the writer can tell whether a write that timed out was
 * applied.
 */
export interface StoredTotal<A> {
  readonly total: A
  readonly version: number
  readonly incarnation: Incarnation.Incarnation
}

/**
 * The version of an incarnation's first total. The time is far above the number of writes. So the version is higher
 * than those of an earlier incarnation, even if the store has lost its last writes. It is rounded, because a
 * `TestClock` may show a fraction of a millisecond.
 */
export const firstVersion: Effect.Effect<number> = Clock.clockWith((clock) =>
  Effect.sync(() => Math.floor(clock.currentTimeMillisUnsafe()))
)

/** The schema of a stored total. */
export const schema = <A>(total: Schema.Codec<A, Schema.Json>): Schema.Codec<StoredTotal<A>, Schema.Json> =>
  Schema.Struct({ total, version: Schema.Int, incarnation: Incarnation.Incarnation })

/**
 * Writes the first total of an incarnation: `first`, or `next` of the total that an earlier incarnation has left. After
 * this write, no write of the earlier incarnation can be applied. Idempotent.
 */
export const takeOver = Effect.fn("StoredTotal.takeOver")(function* <K, A>(
  totals: Collection<K, StoredTotal<A>>,
  key: K,
  first: StoredTotal<A>,
  next: (previous: A) => A
): Effect.fn.Return<StoredTotal<A>, RpcError> {
  const isCreated = yield* totals.createIfNotExists(key, first).pipe(
    Effect.as(true),
    Effect.catchTag("KeyAlreadyExists", () => Effect.succeed(false))
  )
  if (isCreated) {
    return first
  }
  const previous = yield* totals.read(key)
  if (previous.incarnation === first.incarnation) {
    return previous
  }
  const taken = { ...first, total: next(previous.total), version: Math.max(previous.version + 1, first.version) }
  yield* totals.cas(key, previous, taken)
  return taken
})

/**
 * Replaces a total. Idempotent: a refusal is ignored if an earlier attempt was applied. If the store has lost this
 * node's last writes, the new total replaces the one that is left.
 */
export const replace = <K, A>(
  totals: Collection<K, StoredTotal<A>>,
  key: K,
  from: StoredTotal<A>,
  to: StoredTotal<A>
): Effect.Effect<void, RpcError> =>
  totals.cas(key, from, to).pipe(
    Effect.catchTag("KeyDoesNotExist", () => totals.createIfNotExists(key, to)),
    Effect.catchTag(
      "PreconditionFailed",
      Effect.fnUntraced(function* (error) {
        const previous = yield* totals.read(key)
        if (previous.incarnation === to.incarnation && previous.version === to.version) {
          return
        }
        // A read may be stale, but only the newest value can be replaced.
        yield* previous.version < from.version ? totals.cas(key, previous, to) : error
      })
    )
  )
