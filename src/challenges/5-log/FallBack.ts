/**
 * Decides when a node of `sharded` stops waiting for a peer, and uses that peer's log in the store itself.
 *
 * The request to the peer goes on meanwhile, and the first result counts. After a fallback the peer counts as
 * silent, and is not waited for until it answers a ping. The requests cannot show that it is back, because a fallback
 * that is faster ends them.
 */
import { Clock, Effect, FiberMap, HashMap, Option, Ref, type Scope } from "effect"
import { type NodeId, type RpcError, Timeout } from "../../protocol/index.ts"
import { Policy, sleep, Timers } from "../../services/index.ts"

export interface FallBack {
  /** Falls back if the peer has given no result within a second. */
  readonly read: AskOrFallBack
  /**
   * Falls back once the peer has stored no record of this node for a second. A peer that is only busy is left alone,
   * even if it refuses the request: a second writer would slow it down, so that it never got over its backlog.
   */
  readonly write: AskOrFallBack
  /**
   * Notes that a peer reaches the store, but is slowed down by other writers. Writes then wait for it for two seconds.
   * Otherwise its slowness would make more nodes fall back, and they would keep it slow.
   */
  giveTime(peer: NodeId): Effect.Effect<void>
}

type AskOrFallBack = <A>(
  peer: NodeId,
  ask: Effect.Effect<A, RpcError>,
  fallback: Effect.Effect<A, RpcError>
) => Effect.Effect<A, RpcError>

export const make = Effect.fnUntraced(function* (
  ping: (peer: NodeId) => Effect.Effect<unknown, RpcError>
): Effect.fn.Return<FallBack, never, Timers | Scope.Scope> {
  const timers = yield* Timers
  const duration = yield* Policy.DurableTimeout
  /** The unanswered pings. */
  const silent = yield* FiberMap.make<NodeId>()
  /** Until when each peer counts as busy and not as stalled, because it has shown that it reaches the store. */
  const busyUntil = yield* Ref.make(HashMap.empty<NodeId, number>())

  const markBusy = (peer: NodeId, millis: number) =>
    Effect.flatMap(nowMillis, (now) =>
      Ref.update(busyUntil, (all) => HashMap.set(all, peer, Math.max(timeOf(all, peer), now + millis)))
    )

  const markSilent = (peer: NodeId) =>
    FiberMap.run(silent, peer, Effect.ignore(Policy.retryForever(ping(peer))), { onlyIfMissing: true })

  const wait = (peer: NodeId, millis: number = timeoutMillis) => sleep(timers, `fall back from ${peer}`, millis)

  /** The milliseconds until a peer counts as stalled. */
  const timeLeft = (peer: NodeId) =>
    Effect.zipWith(Ref.get(busyUntil), nowMillis, (all, now) => timeOf(all, peer) - now)

  const waitUntilStalled = Effect.fnUntraced(function* (peer: NodeId) {
    for (let left = timeoutMillis; left >= 1; left = yield* timeLeft(peer)) {
      yield* wait(peer, left)
    }
  })

  /** `ask` fails only if the request must not fall back. */
  const race = Effect.fnUntraced(
    function* <A>(
      peer: NodeId,
      ask: Effect.Effect<A, RpcError>,
      timeout: Effect.Effect<void>,
      fallback: Effect.Effect<A, RpcError>
    ) {
      const fallBack = Effect.andThen(FiberMap.hasUnsafe(silent, peer) ? Effect.void : timeout, () =>
        Effect.andThen(markSilent(peer), fallback).pipe(
          // If the queue for the store is full, the peer may still answer.
          Effect.catchTag("TemporarilyUnavailable", () => Effect.never)
        )
      )
      return yield* Effect.raceFirst(Policy.idempotent(ask), fallBack)
    },
    (effect, peer) => Policy.within(duration, `neither ${peer} nor the store has answered`)(effect)
  )

  const onWriteError = Effect.fnUntraced(function* (peer: NodeId, { _tag, text }: RpcError) {
    const isBusy = _tag === "TemporarilyUnavailable" && !FiberMap.hasUnsafe(silent, peer) && (yield* timeLeft(peer)) > 0
    // No refusal is definite here: the peer may execute another copy of the request.
    return yield* isBusy ? new Timeout({ text }) : Effect.never
  })

  return {
    giveTime: (peer) => markBusy(peer, contendedMillis),
    read: (peer, ask, fallback) =>
      race(
        peer,
        Effect.catch(ask, () => Effect.never),
        wait(peer),
        fallback
      ),
    write: (peer, ask, fallback) => {
      const asked = ask.pipe(
        Effect.tap(markBusy(peer, timeoutMillis)),
        Effect.catch((error) => onWriteError(peer, error))
      )
      return race(peer, asked, waitUntilStalled(peer), fallback)
    }
  }
})

const timeoutMillis = 1_000

/** Long enough for the other writers to finish their batches, and for the owner to store its own after them. */
const contendedMillis = 2_000

const timeOf = (times: HashMap.HashMap<NodeId, number>, peer: NodeId): number =>
  Option.getOrElse(HashMap.get(times, peer), () => Number.NEGATIVE_INFINITY)

const nowMillis = Effect.map(Clock.monotonicTimeNanos, (nanos) => Number(nanos) / 1e6)
