/** A total that is stored under a key which only one node writes, and that stays correct across the node's restarts. */
import { Clock, Effect, Schema } from "effect"
import { type Collection, Incarnation, Policy, type RpcError } from "../../index.ts"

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
 * The version of an incarnation's first total. Versions start at the clock's time in milliseconds, and rise by one with
 * each write. The clock advances faster than a node writes, so this version is above those of earlier incarnations,
 * even if the store has lost their last writes. It is rounded, because a `TestClock` may show fractions.
 */
export const firstVersion: Effect.Effect<number> = Clock.clockWith((clock) =>
  Effect.sync(() => Math.floor(clock.currentTimeMillisUnsafe()))
)

/** The schema of a stored total. */
export const schema = <A>(total: Schema.Codec<A, Schema.Json>): Schema.Codec<StoredTotal<A>, Schema.Json> =>
  Schema.Struct({ total, version: Schema.Int, incarnation: Incarnation.Incarnation })

/** Since every value is unique, each request may be resent, and each operation may start over after any error. */
const untilAnswered = { schedule: Policy.resendUntilAnswered }

/**
 * Writes the first total of an incarnation: `first`, or `next` applied to the total that an earlier incarnation has
 * left. After this write, no write of the earlier incarnation can be applied.
 */
export const takeOver = Effect.fn("StoredTotal.takeOver")(function* <K, A>(
  totals: Collection<K, StoredTotal<A>>,
  key: K,
  first: StoredTotal<A>,
  next: (previous: A) => A
): Effect.fn.Return<StoredTotal<A>, RpcError> {
  const isCreated = yield* totals.createIfNotExists(key, first, untilAnswered).pipe(
    Effect.as(true),
    Effect.catchTag("KeyAlreadyExists", () => Effect.succeed(false))
  )
  if (isCreated) {
    return first
  }
  const previous = yield* totals.read(key, untilAnswered)
  if (previous.incarnation === first.incarnation) {
    return previous
  }
  const taken = { ...first, total: next(previous.total), version: Math.max(previous.version + 1, first.version) }
  yield* totals.cas(key, previous, taken, untilAnswered)
  return taken
}, Effect.retry(Policy.retryUntilSuccess))

/**
 * Replaces a stored total. A refusal is ignored if an earlier attempt was applied. If the store has lost
 * this node's last writes, the new total replaces the older total that the store still has.
 */
export const replace = <K, A>(
  totals: Collection<K, StoredTotal<A>>,
  key: K,
  from: StoredTotal<A>,
  to: StoredTotal<A>
): Effect.Effect<void, RpcError> =>
  totals.cas(key, from, to, untilAnswered).pipe(
    Effect.catchTag("KeyDoesNotExist", () => totals.createIfNotExists(key, to, untilAnswered)),
    Effect.catchTag(
      "PreconditionFailed",
      Effect.fnUntraced(function* (error) {
        const previous = yield* totals.read(key, untilAnswered)
        if (previous.incarnation === to.incarnation && previous.version === to.version) {
          return
        }
        // This read may be stale, but then the compare-and-set fails, because it compares with the newest value.
        yield* previous.version < from.version ? totals.cas(key, previous, to, untilAnswered) : error
      })
    ),
    Effect.retry(Policy.retryUntilSuccess)
  )
