/**
 * Ties a Lamport clock to the wall clock, so a node that restarts without a disk does not use a tick again.
 *
 * No node uses a tick before its time: `perMilli` ticks for each millisecond since the cluster's first incarnation,
 * `since`. An incarnation begins at the tick of its start time, which is therefore above all ticks of earlier
 * incarnations. Idle time is saved up, so the limit applies to the average rate, and allows bursts.
 *
 * Not guaranteed: unique ticks after a crash if a wall clock was set back, or is more than a second ahead of the
 * others. Such a clock does not stop the cluster. Ticks also start again at 0 if all reachable nodes have crashed too,
 * or are starting for the first time. None of them knows `since` then, and only waiting for every node could tell that
 * from the first start of the cluster.
 */
import { Clock, Effect, Result, Schedule } from "effect"
import { Durability, Incarnation, Node, Policy, RpcError } from "../../index.ts"
import type { Replicated } from "../../replication.ts"
import { startedAt } from "../../internal.ts"
import type { LamportOrder } from "./LamportOrder.ts"

/**
 * Like `modifyOrFail` of a replicated state, but passes the tick for the new item. If the wall clock has not reached
 * that tick, it waits for about two seconds at most, and then fails with `TemporarilyUnavailable`.
 */
export type AtNextTick<State, Item> = <A>(
  decide: (tick: number, state: State, log: Replicated.OwnLog) => Result.Result<Replicated.Decision<A, Item>, RpcError>
) => Effect.Effect<A, RpcError>

/**
 * Assigns the ticks for the items of a state. The node must have caught up before it asks for one. An incarnation
 * begins at the tick `maxFirst` at the latest, so that offsets which are computed from ticks stay safe integers.
 */
export const make = Effect.fnUntraced(function* <State extends { readonly order: LamportOrder }, Item>(
  shared: Replicated.Shared<State, Item>,
  maxFirst: number = Infinity
): Effect.fn.Return<AtNextTick<State, Item>, never, Node> {
  /** Whether ticks must follow the wall clock. A disk keeps the Lamport clock, and a lone node loses its log anyway. */
  const reliesOnTime = (yield* Durability) !== "synced" && (yield* Node).peers.length > 0

  return Effect.fnUntraced(
    function* (decide) {
      const now = yield* Clock.currentTimeMillis
      const since = yield* shared.since
      return yield* shared.modifyOrFail((state, log) => {
        const tick = Math.max(state.order.clock, Math.min(first(since, log.incarnation), maxFirst))
        return reliesOnTime && isTooEarly(since, tick, now)
          ? Result.fail(new RpcError.TemporarilyUnavailable({ text: `more than ${perMilli} writes a millisecond` }))
          : decide(tick, state, log)
      })
    },
    (attempt) => Effect.retry(attempt, whileTooEarly)
  )
})

/**
 * The maximum number of ticks in a millisecond, on average. A higher limit would leave larger gaps between offsets, and
 * Maelstrom's checker needs memory for every offset up to the highest.
 */
export const perMilli: number = 4

/**
 * The tick at which the incarnation `own` begins. `since` is the first incarnation of any node, and each millisecond
 * between the starts of the two counts as {@link perMilli} ticks.
 */
export const first = (since: Incarnation.Incarnation, own: Incarnation.Incarnation): number =>
  perMilli * (startedAt(own) - startedAt(since))

/** Whether a node must wait before it uses a tick, because a restart at the time `now` could reuse that tick. */
export const isTooEarly = (since: Incarnation.Incarnation, tick: number, now: number): boolean => {
  const waitMillis = startedAt(since) + tick / perMilli + resolutionMillis - now
  return waitMillis > 0 && waitMillis <= maxSkewMillis
}

const whileTooEarly = Schedule.exponential("1 millis").pipe(Schedule.upTo({ times: 11 }), Policy.whileUnavailable)

/** The start time of an incarnation is rounded down to a multiple of this many milliseconds. */
const resolutionMillis = 10

/** The longest wait for a tick. A tick further ahead comes from a wrong wall clock, and could take years to reach. */
const maxSkewMillis = 1_000
