/** Shows how far a node's state has got. No state is queued for a reader, so a slow reader costs nothing. */
import { Effect, Latch, MutableRef, Option, Ref, Stream } from "effect"
import type { Application } from "./Application.ts"

export interface Watchers<State> {
  /** The current state, and then the newest state whenever it has changed. */
  readonly changes: Stream.Stream<State>
  /** The index of the last entry that the state includes. */
  appliedUnsafe(): number
  /** Notes that the application has got the entries up to an index. Its state lacks them if it is behind. */
  advanceUnsafe(index: number): void
  /** Wakes the readers in a later turn of the scheduler, if the state has advanced since they were last woken. */
  readonly wake: Effect.Effect<unknown>
}

export const make = <State>({
  isBehindUnsafe,
  state
}: Pick<Application<State, unknown, unknown>, "isBehindUnsafe" | "state">): Watchers<State> => {
  // These are not `Ref`s, because a reader must take the latch and the state at the same moment.
  const [applied, wokenAt] = [MutableRef.make(0), MutableRef.make(0)]
  const changed = MutableRef.make(Latch.makeUnsafe())

  const after = (last: Option.Option<State>): Effect.Effect<readonly [State, Option.Option<State>]> =>
    Effect.suspend(() => {
      const current = Ref.getUnsafe(state)
      return Option.exists(last, (shown) => Object.is(shown, current))
        ? changed.current.whenOpen(after(last))
        : Effect.succeed([current, Option.some(current)])
    })

  return {
    changes: Stream.unfold(Option.none<State>(), after),
    appliedUnsafe: () => applied.current,
    advanceUnsafe: (index) => void (isBehindUnsafe() || MutableRef.set(applied, index)),
    wake: Effect.suspend(() =>
      MutableRef.getAndSet(wokenAt, applied.current) === applied.current
        ? Effect.void
        : MutableRef.getAndSet(changed, Latch.makeUnsafe()).open
    )
  }
}
