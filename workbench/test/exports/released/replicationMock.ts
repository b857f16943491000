import { Effect } from "effect"
import { NodeId, Timers } from "glomers"
import type { Replication } from "glomers/replication"
export const alone = <A>(items: Array<A>): Replication.Replication<A> => {
  const origin = { node: NodeId.make("n0"), incarnation: 1 }
  return {
    append: (item) => Effect.sync(() => items.push(item) - 1),
    appendWith: (make) => Effect.sync(() => items.push(make(origin)) - 1),
    whenConfirmed: () => Effect.void,
    durable: Effect.void,
    caughtUp: Effect.void,
    restored: Effect.void,
    origin,
    restarts: 0,
    version: [],
    retained: Effect.succeed(0)
  }
}
export const stoppedTimers = Timers.of({ recur: () => Effect.void })
