/**
 * Decides when a node of `sharded` stops waiting for a peer, and uses that peer's log in the store itself.
 *
 * The request to the peer goes on meanwhile, and the first result counts. After a fallback the peer counts as
 * silent, and is not waited for until it answers a ping. The requests cannot show that it is back, because a fallback
 * that is faster ends them.
 */
import { Clock, Effect, FiberMap, HashMap, Latch, Option, Ref, type Scope } from "effect"
import { type NodeId, type RpcError, Timeout } from "../../protocol/index.ts"
import { Policy, sleep, Timers } from "../../services/index.ts"

export interface FallBack {
  /** Falls back if the peer fails, or has not answered within a second. */
  readonly read: AskOrFallBack
  /**
   * Falls back once the peer has stored no record of this node for a second. A peer that is only busy is left alone,
   * even if it refuses the request: a second writer would slow it down, so that it never got over its backlog.
   */
  readonly write: AskOrFallBack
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
  /** When each peer has last acknowledged a record. */
  const storedAt = yield* Ref.make(HashMap.empty<NodeId, number>())

  const markSilent = (peer: NodeId) =>
    FiberMap.run(silent, peer, Effect.ignore(Policy.retryForever(ping(peer))), { onlyIfMissing: true })

  const wait = (peer: NodeId, millis: number = timeoutMillis) => sleep(timers, `fall back from ${peer}`, millis)

  /** The milliseconds until a peer has stored nothing for too long. */
  const timeLeft = Effect.fnUntraced(function* (peer: NodeId) {
    const last = Option.getOrElse(HashMap.get(yield* Ref.get(storedAt), peer), () => -Infinity)
    return last + timeoutMillis - (yield* nowMillis)
  })

  const waitUntilStalled = Effect.fnUntraced(function* (peer: NodeId) {
    for (let left = timeoutMillis; left >= 1; left = yield* timeLeft(peer)) {
      yield* wait(peer, left)
    }
  })

  /** `isBusy` says whether a peer that refuses the request is at work. */
  const race = Effect.fnUntraced(
    function* <A>(
      peer: NodeId,
      ask: Effect.Effect<A, RpcError>,
      fallback: Effect.Effect<A, RpcError>,
      { isBusy, timeout }: { readonly isBusy: Effect.Effect<boolean>; readonly timeout: Effect.Effect<void> }
    ) {
      const mayFallBack = yield* Latch.make(yield* FiberMap.has(silent, peer))
      const allowFallBack = Effect.andThen(mayFallBack.open, Effect.never)
      const onError = Effect.fnUntraced(function* ({ _tag, text }: RpcError) {
        const isOverloaded = _tag === "TemporarilyUnavailable" && !mayFallBack.isOpen() && (yield* isBusy)
        // No refusal is definite here: the peer may execute another copy of the request.
        return yield* isOverloaded ? new Timeout({ text }) : allowFallBack
      })
      return yield* Effect.raceAllFirst([
        Effect.catch(Policy.idempotent(ask), onError),
        Effect.andThen(timeout, allowFallBack),
        mayFallBack.await.pipe(
          Effect.andThen(() => markSilent(peer)),
          Effect.andThen(fallback),
          // If the queue for the store is full, the peer may still answer.
          Effect.catchTag("TemporarilyUnavailable", () => Effect.never)
        )
      ])
    },
    (effect, peer) => Policy.within(duration, `neither ${peer} nor the store has answered`)(effect)
  )

  return {
    read: (peer, ask, fallback) => race(peer, ask, fallback, { timeout: wait(peer), isBusy: Effect.succeed(false) }),
    write: (peer, ask, fallback) => {
      const noteStored = Effect.flatMap(nowMillis, (now) => Ref.update(storedAt, HashMap.set(peer, now)))
      const isBusy = Effect.map(timeLeft(peer), (left) => left > 0)
      return race(peer, Effect.tap(ask, noteStored), fallback, { timeout: waitUntilStalled(peer), isBusy })
    }
  }
})

const timeoutMillis = 1_000

const nowMillis = Effect.map(Clock.monotonicTimeNanos, (nanos) => Number(nanos) / 1e6)
