/**
 * The failure detector of `sharded`: it decides when a node uses a peer's log in the store itself.
 *
 * A slow peer must be left alone, because a second writer would slow it down further, and make more nodes fall back. So
 * a request that has to wait only causes a ping, which the peer answers after a read from the store. The peer is
 * _silent_ from the deadline of a ping until its answer. Requests then fall back at once. They still go to the peer
 * too, and the first result counts.
 */
import { Effect, Fiber, FiberMap, Latch, Option, Schedule, Schema, type Scope } from "effect"
import { type NodeId, Rpc, type RpcError, Timeout } from "../../protocol/index.ts"
import { LinKv, Node, Policy, sleep, Timers } from "../../services/index.ts"

export interface FallBack {
  /** Runs `ask`, and also `fallback` once the peer is silent or has failed. A busy peer's refusal is a `Timeout`. */
  race<A>(
    peer: NodeId,
    ask: Effect.Effect<A, RpcError>,
    fallback: Effect.Effect<A, RpcError>
  ): Effect.Effect<A, RpcError>
  /** Notes that a peer has stored a record. That answers a ping, whose own reply may still wait on a slow link. */
  markAlive(peer: NodeId): Effect.Effect<void>
}

/** Asks whether a node reaches the store. */
export const Ping = Rpc.make("ping", {})

/**
 * A ping takes two round trips, however slow the network is. So its deadline passes only when the waiting node has
 * made more round trips to the store than that, and `pingTimeout` is over too.
 */
const policy = { pingAfter: "500 millis", pingTimeout: "500 millis", roundTrips: 3 } as const

/** While this node's queue for the store is full, a request waits for room or for the peer's answer. */
const whileFull = Policy.whileUnavailable(Schedule.spaced("500 millis"))

export const make: Effect.Effect<FallBack, never, Node | LinKv | Timers | Scope.Scope> = Effect.gen(function* () {
  const node = yield* Node
  const timers = yield* Timers
  const timeout = yield* Policy.DurableTimeout
  const pings = yield* FiberMap.make<NodeId>()
  const silent = new Map(node.peers.map((peer) => [peer, Latch.makeUnsafe(false)]))

  const roundTrip = (yield* LinKv).collection({ key: Schema.String, value: Schema.Json }).readOption("ping")
  yield* node.handle(Ping, () => Effect.as(roundTrip, {}))

  const roundTrips = Effect.replicateEffect(Effect.ignore(roundTrip), policy.roundTrips)
  const deadline = (peer: NodeId) =>
    Effect.zip(roundTrips, sleep(timers, `fall back from ${peer}`, policy.pingTimeout), { concurrent: true })

  /** Pings a peer until it answers, unless another request is already doing so. */
  const ping = (peer: NodeId, isSilent: Latch.Latch) =>
    Effect.ignore(Policy.retryForever(node.call(Ping, peer, {}))).pipe(
      Effect.raceFirst(Effect.all([deadline(peer), isSilent.open, Effect.never])),
      Effect.ensuring(isSilent.close),
      FiberMap.run(pings, peer, { onlyIfMissing: true })
    )

  const pause = sleep(timers, "ping the owner", policy.pingAfter)
  const untilSilent = (peer: NodeId, isSilent: Latch.Latch) =>
    Effect.andThen(pause, () =>
      Effect.raceFirst(isSilent.await, Effect.forever(Effect.andThen(ping(peer, isSilent), pause)))
    )

  /** A peer without the store fills its queue too. So a refusal counts only if the peer answers a ping in time. */
  const isOnlyBusy = Effect.fnUntraced(function* (peer: NodeId, isSilent: Latch.Latch) {
    yield* ping(peer, isSilent)
    const answered = Fiber.awaitAll(Option.toArray(yield* FiberMap.get(pings, peer)))
    return yield* Effect.raceFirst(Effect.as(isSilent.await, false), Effect.as(answered, true))
  })

  return {
    markAlive: (peer) => FiberMap.remove(pings, peer),
    race: (peer, ask, fallback) => {
      const isSilent = silent.get(peer)!
      const fallBack = Policy.retry(fallback, whileFull)
      // A refused request is not repeated, or the peer's queue would stay full. The error must be indefinite, because
      // the peer may still execute a retransmission.
      const onBusy = (text: string) =>
        Effect.flatMap(isOnlyBusy(peer, isSilent), (isBusy) =>
          isBusy ? Effect.fail(new Timeout({ text })) : Effect.never
        )
      return Effect.raceFirst(
        Effect.catch(Policy.idempotent(ask), ({ _tag, text }) =>
          _tag === "TemporarilyUnavailable" || _tag === "Timeout" ? onBusy(text) : fallBack
        ),
        Effect.suspend(() => (isSilent.isOpen() ? fallBack : Effect.andThen(untilSilent(peer, isSilent), fallBack)))
      ).pipe(Policy.within(timeout, `neither ${peer} nor the store has answered`))
    }
  }
})
