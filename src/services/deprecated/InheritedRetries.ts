/**
 * Retries that an effect passes on to all its calls. They are kept for released programs, and no solution uses them:
 * a call names its schedule instead, see `Policy`. The package exports the public part in the namespace `Policy`.
 */
import { type Context, Duration, Effect, Schedule } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import * as InheritedRetries from "../InheritedRetries.ts"
import * as Policy from "../Policy.ts"
import * as Time from "../Time.ts"

/**
 * Whether the calls that name no schedule are resent, see {@link idempotent}. False by default.
 *
 * @deprecated Give the call or its collection `{ schedule: Policy.resendUntilTimeout }`.
 */
export const Idempotent: Context.Reference<boolean> = InheritedRetries.Idempotent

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
    Schedule.while(Policy.retryUntilSuccess, ({ input }) => !InheritedRetries.isFinal(input))
  )

/**
 * The schedule of a call that names none. The input `"waited"` repeats the last delay.
 *
 * @deprecated Use `Policy.sendOnce` or `Policy.resendUntilTimeout`. A `Store` receives the schedule in its options.
 */
export const callSchedule: Effect.Effect<Schedule.Schedule<unknown>> = Effect.gen(function* () {
  const timeout = yield* Policy.RpcTimeout
  const { schedule } = yield* InheritedRetries.OptionsOfStore
  const resend = Time.endingAfter(pausing(yield* Policy.Resend), timeout)
  return schedule ?? ((yield* Idempotent) ? resend : Schedule.duration(timeout))
})

/** @deprecated Use `Policy.WaitTimeout`, which is the same setting. */
export const DurableTimeout: Context.Reference<Duration.Duration> = Policy.WaitTimeout

/** Repeats the last delay of a schedule for the input `"waited"`. */
const pausing = (schedule: Schedule.Schedule<unknown>): Schedule.Schedule<unknown> =>
  Schedule.fromStep(
    Effect.map(Schedule.toStep(schedule), (step) => {
      let last: [unknown, Duration.Duration] = [undefined, Duration.zero]
      return (now: number, input: unknown) =>
        input === "waited" ? Effect.succeed(last) : Effect.map(step(now, input), (next) => (last = next))
    })
  )
