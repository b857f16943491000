import { Effect, Exit, Fiber, MutableRef } from "effect"

/**
 * Lets the callers of one turn of the scheduler share one run of an effect. That run begins after all of them have
 * called, so it covers their earlier writes. Unlike the batches of `GroupCommit`, runs overlap, so a deadline inside
 * the effect holds for each caller.
 *
 * The run is a child of its first caller. If that caller ends early, each of the others runs the effect itself.
 */
export const coalesce = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> => {
  // A `MutableRef`, because a caller must see in one step that the run has not begun.
  const latest = MutableRef.make<Run<A, E> | undefined>(undefined)

  const start = Effect.suspend(() => {
    const hasBegun = MutableRef.make(false)
    const run = Effect.andThen(
      Effect.sync(() => MutableRef.set(hasBegun, true)),
      effect
    )
    return Effect.flatMap(Effect.forkChild(run), (fiber) => {
      MutableRef.set(latest, { fiber, hasBegun })
      return Fiber.await(fiber)
    })
  })

  const outcome = Effect.suspend(() => {
    const run = latest.current
    const isOpen = run !== undefined && !run.hasBegun.current && run.fiber.pollUnsafe() === undefined
    return isOpen ? Fiber.await(run.fiber) : start
  })
  return Effect.flatMap(outcome, (exit) => (Exit.hasInterrupts(exit) ? effect : exit))
}

interface Run<A, E> {
  readonly fiber: Fiber.Fiber<A, E>
  readonly hasBegun: MutableRef.MutableRef<boolean>
}
