/**
 * Retries that an effect passes on to all its calls. They are kept for released programs, and no solution uses them:
 * a call names its schedule instead, see `Policy`. The package exports the public part in the namespace `Policy`.
 */
import { Context, Duration, Effect, Schedule } from "effect"
import type { RpcError } from "../protocol/RpcError.ts"
import { isStore } from "../protocol/Services.ts"
import type { CallOptions } from "../services/Node.ts"
import * as Policy from "../services/Policy.ts"
import * as Time from "../services/Time.ts"

/**
 * Whether the calls that name no schedule are resent, see {@link idempotent}.
 *
 * @deprecated Give the call or its collection `{ schedule: Policy.resendUntilTimeout }`.
 */
export const Idempotent = Context.Reference<boolean>("glomers/services/Policy/Idempotent", {
  defaultValue: () => false
})

/**
 * Resends the request of each call in an effect that names no schedule, also in the fibers and timers that the effect
 * starts. The compare-and-set of an update is still sent only once.
 *
 * @deprecated Give the call or its collection `{ schedule: Policy.resendUntilTimeout }`.
 */
export const idempotent = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.provideService(effect, Idempotent, true)

/**
 * Runs an {@link idempotent} effect without timeouts, and again after each error. It fails if a request is invalid, or
 * if an update may have been applied and would change its own result.
 *
 * @deprecated Give the call or its collection `{ schedule: Policy.resendUntilAnswered }`, and use
 * `Effect.retry(Policy.retryUntilSuccess)`.
 */
export const retryForever = <A, R>(effect: Effect.Effect<A, RpcError, R>): Effect.Effect<A, RpcError, R> =>
  Effect.retry(
    Effect.provideService(idempotent(effect), Policy.RpcTimeout, Duration.infinity),
    Schedule.while(Policy.retryUntilSuccess, ({ input }) => !finalErrors.has(input))
  )

/**
 * The schedule of a call that names none. The input `"waited"` repeats the last delay.
 *
 * @deprecated Use `Policy.sendOnce` or `Policy.resendUntilTimeout`. A `Store` receives the schedule in its options.
 */
export const callSchedule: Effect.Effect<Schedule.Schedule<unknown>> = Effect.gen(function* () {
  const timeout = yield* Policy.RpcTimeout
  const { schedule } = yield* OptionsOfStore
  const resend = Time.endingAfter(pausing(yield* Policy.Resend), timeout)
  return schedule ?? ((yield* Idempotent) ? resend : Schedule.duration(timeout))
})

/** @deprecated Use `Policy.WaitTimeout`, which is the same setting. */
export const DurableTimeout: Context.Reference<Duration.Duration> = Policy.WaitTimeout

/** The schedule that a call inherits if it names none. Unless a program uses this module, that is `Policy.sendOnce`. */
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
 * Shields the compare-and-set of an update from {@link idempotent} and {@link retryForever}: it is sent once, and has a
 * timeout. After an indefinite error, `retryForever` runs the update again only if it `isRepeatable`.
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

/** The errors of updates that `retryForever` must not run again. An error is marked once, before anything sees it. */
const finalErrors = new WeakSet<RpcError>()

/** Repeats the last delay of a schedule for the input `"waited"`. */
const pausing = (schedule: Schedule.Schedule<unknown>): Schedule.Schedule<unknown> =>
  Schedule.fromStep(
    Effect.map(Schedule.toStep(schedule), (step) => {
      let last: [unknown, Duration.Duration] = [undefined, Duration.zero]
      return (now: number, input: unknown) =>
        input === "waited" ? Effect.succeed(last) : Effect.map(step(now, input), (next) => (last = next))
    })
  )
