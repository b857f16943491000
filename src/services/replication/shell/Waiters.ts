/** The fibers that wait for a replica. A wait begins with an event, and an action of the replica ends it. */
import { Deferred, Effect, TxRef } from "effect"
import type { Action, Of } from "../replica/ReplicaEvent.ts"
import type { Status } from "../replica/Status.ts"

export interface Waiters {
  /** Completes once a peer has this many of the node's items. */
  confirmed(count: number): Effect.Effect<void>
  /** Completes once the node has caught up with its peers. `startCatchUp` begins that without waiting. */
  readonly caughtUp: Effect.Effect<void>
  readonly startCatchUp: Effect.Effect<void>
  isCaughtUp(): boolean
  wake(action: Extract<Action, { _tag: "Confirmed" | "CaughtUp" }>): Effect.Effect<unknown>
}

export const make = Effect.fnUntraced(function* (
  status: Status,
  dispatch: (event: Of<"CatchUpWanted" | "ConfirmationWanted">) => Effect.Effect<void>
): Effect.fn.Return<Waiters> {
  const confirmed = yield* TxRef.make(0)
  const caughtUp = yield* Deferred.make<void>()
  const startCatchUp = dispatch({ _tag: "CatchUpWanted" })
  const isCaughtUp = () => Deferred.isDoneUnsafe(caughtUp)
  return {
    confirmed: (count) =>
      Effect.suspend(() =>
        status.isConfirmed(count)
          ? Effect.void
          : Effect.andThen(dispatch({ _tag: "ConfirmationWanted", count }), whenAtLeast(confirmed, count))
      ),
    caughtUp: Effect.suspend(() =>
      isCaughtUp() ? Effect.void : Effect.andThen(startCatchUp, Deferred.await(caughtUp))
    ),
    startCatchUp,
    isCaughtUp,
    wake: (action) =>
      action._tag === "Confirmed"
        ? TxRef.update(confirmed, (count) => Math.max(count, action.count))
        : Deferred.succeed(caughtUp, undefined)
  }
})

const whenAtLeast = (count: TxRef.TxRef<number>, minimum: number): Effect.Effect<void> =>
  Effect.tx(Effect.flatMap(TxRef.get(count), (now) => (now < minimum ? Effect.txRetry : Effect.void)))
