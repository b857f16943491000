/** Stops a node whose state machine has thrown, because the machine's state may then be inconsistent. */
import { Cause, Context, Effect } from "effect"
import { TestHooks } from "../TestHooks.ts"

/** The function that stops the node after a fatal defect. `NodeProgram` provides it; the default does nothing. */
export const Halt = Context.Reference<(cause: Cause.Cause<never>) => Effect.Effect<void>>("glomers/services/Halt", {
  defaultValue: () => () => Effect.void
})

/** Stops the node if the effect dies. */
export const haltOnDefect = <A, R>(effect: Effect.Effect<A, never, R>): Effect.Effect<A, never, R> =>
  Effect.tapCauseIf(effect, Cause.hasDies, (cause) =>
    Effect.logFatal("A state machine died", cause).pipe(
      Effect.andThen(TestHooks.use((hooks) => hooks.onHalt(cause))),
      Effect.andThen(Effect.flatMap(Halt, (halt) => halt(cause)))
    )
  )
