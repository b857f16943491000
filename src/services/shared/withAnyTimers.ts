import { Effect, Option } from "effect"
import { Timers } from "../Timers.ts"

/** Provides the context's `Timers`, or else the standard ones, to an export whose released type does not need them. */
export const withAnyTimers = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, Exclude<R, Timers>> =>
  Effect.serviceOption(Timers).pipe(
    Effect.flatMap(Option.match({ onSome: Effect.succeed, onNone: () => Effect.provide(Timers, Timers.layer) })),
    Effect.flatMap((timers) => Effect.provideService(effect, Timers, timers))
  )
