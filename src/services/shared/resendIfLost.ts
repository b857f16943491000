/** Repeats a call whose request or reply may be long, without filling a slow link with copies. */
import { Duration, Effect, Option, Schedule } from "effect"
import type { RpcError } from "../../protocol/RpcError.ts"
import * as Policy from "../Policy.ts"

/**
 * Like `Policy.idempotent`, but repeats `call` only once its last copy is known to be lost.
 *
 * Silence does not prove a loss: a long message may still be on its way, and each copy would delay it further. So after
 * a delay of `Policy.Resend`, the node sends `probe`, a short call to the same receiver. The probe and its reply travel
 * behind the messages of `call`. If that reply arrives first, one of those messages was lost.
 *
 * If the network reorders messages, a copy may be sent needlessly. The first copy stays valid, however late its reply.
 */
export const resendIfLost = Effect.fnUntraced(function* <A>(
  call: Effect.Effect<A, RpcError>,
  probe: Effect.Effect<unknown, RpcError>
): Effect.fn.Return<A, RpcError> {
  const pause = yield* Schedule.toStepWithSleep(yield* Policy.Resend)
  const isLost = Effect.matchEffect(
    Effect.suspend(() => pause(undefined)),
    { onSuccess: () => Effect.ignore(Policy.idempotent(probe)), onFailure: () => Effect.never }
  )
  const once = Effect.provideService(call, Policy.Resend, noResend)
  const again: Effect.Effect<A, RpcError> = Effect.flatMap(
    Effect.suspend(() => Effect.raceFirst(Effect.asSome(once), Effect.as(isLost, Option.none<A>()))),
    Option.match({ onSome: Effect.succeed, onNone: () => again })
  )
  return yield* Effect.raceFirst(once, Effect.andThen(isLost, again))
})

const noResend = Schedule.duration(Duration.infinity)
