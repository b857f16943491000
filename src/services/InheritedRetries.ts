/**
 * The retries that a call inherits if it names no schedule. The calls of a `Store` that does not pass its options on
 * inherit those options, and the deprecated `Policy.idempotent` resends all calls of an effect.
 */
import { Context, Duration, Effect, type Schedule } from "effect"
import type { RpcError } from "../protocol/RpcError.ts"
import { isStore } from "../protocol/Services.ts"
import type { CallOptions } from "./Node.ts"
import * as Policy from "./Policy.ts"

/** Whether the calls that name no schedule are resent. That is so during a read of a `Store`. */
export const Idempotent = Context.Reference<boolean>("glomers/services/Policy/Idempotent", {
  defaultValue: () => false
})

/** The schedule that a call inherits if it names none. That is `Policy.sendOnce`, unless it is {@link Idempotent}. */
export const inheritedSchedule: Effect.Effect<Schedule.Schedule<unknown>> = Effect.map(Idempotent, (isIdempotent) =>
  isIdempotent ? Policy.resendUntilTimeout : Policy.sendOnce
)

/** The options of the running operation of a `Store`, for the calls of a store that does not pass its options on. */
export const OptionsOfStore = Context.Reference<CallOptions>("glomers/services/Deprecated/OptionsOfStore", {
  defaultValue: () => ({})
})

/**
 * The options that a call inherits from its `Store`. Only Maelstrom's stores are certain to answer a probe, so a call
 * to any other receiver does not inherit `hasLongReply`.
 */
export const inheritedOptions = (dest: string): Effect.Effect<CallOptions> =>
  isStore(dest) ? OptionsOfStore : Effect.map(OptionsOfStore, (options) => ({ ...options, hasLongReply: false }))

/**
 * Shields the compare-and-set of an update from inherited retries: it is sent once, and has a timeout.
 * After an indefinite error, `Policy.retryForever` runs the update again only if it `isRepeatable`.
 */
export const shieldUpdate = Effect.fnUntraced(function* (
  compareAndSet: Effect.Effect<void, RpcError>,
  isRepeatable: () => Effect.Effect<boolean>
): Effect.fn.Return<void, RpcError> {
  if (!(yield* Idempotent) && (yield* OptionsOfStore).schedule === undefined) {
    return yield* compareAndSet
  }
  const timeout = yield* Policy.RpcTimeout
  return yield* compareAndSet.pipe(
    Effect.provideService(Idempotent, false),
    Effect.provideService(OptionsOfStore, {}),
    Effect.provideService(Policy.RpcTimeout, Duration.isFinite(timeout) ? timeout : yield* Policy.WaitTimeout),
    Effect.tapError(
      Effect.fnUntraced(function* (error) {
        if (!error.definite && !(yield* isRepeatable())) {
          finalErrors.add(error)
        }
      })
    )
  )
})

/** Whether this is the error of an update that must not run again. */
export const isFinal = (error: RpcError): boolean => finalErrors.has(error)

/** An error is marked once, before anything sees it. */
const finalErrors = new WeakSet<RpcError>()
