/**
 * The phases of a node, and the queue of requests that arrive while it starts. The queue keeps the requests in order,
 * is bounded in number and size, and lets no request wait forever.
 */
import { type Cause, Chunk, Context, Duration, Effect, FiberSet, Ref, type Scope } from "effect"
import { estimateLength } from "../../protocol/JsonText.ts"
import type { Message } from "../../protocol/Message.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import * as Policy from "../Policy.ts"
import { sleep, type Timers } from "../Timers.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"
import * as Quota from "../shared/Quota.ts"

/** A node is `Starting` from `init` until its layer is built or has failed, and all held requests are passed on. */
export type Phase =
  | { readonly _tag: "Uninitialised" }
  | { readonly _tag: "Starting"; readonly id: NodeId; readonly held: Chunk.Chunk<Message> }
  | { readonly _tag: "Started"; readonly id: NodeId; readonly handle: Handle }

type Handle = (request: Message) => Effect.Effect<void>

export interface Lifecycle {
  phaseUnsafe(): Phase

  beginStart(id: NodeId): Effect.Effect<void>

  /**
   * Queues a request until `endStart`, or refuses it after `Policy.WaitTimeout`. When the queue first fills up, this
   * blocks for up to a quarter of that time, so a quick start refuses nothing. It blocks only once, because the node
   * reads no input meanwhile and its start may need a later message. Later, a full queue refuses at once.
   */
  hold(request: Message): Effect.Effect<void>

  /** Passes the held requests to `handle`, in order, including those that arrive meanwhile or later. */
  endStart(handle: Handle): Effect.Effect<void>
}

/** How long a stopping node waits for requests in progress, 50 ms by default. */
export const ShutdownGrace = Context.Reference<Duration.Duration>("glomers/services/Policy/ShutdownGrace", {
  defaultValue: () => Duration.millis(50)
})

/** How long a stopping node then waits for the clean-ups of its interrupted handlers. By default `ShutdownGrace`. */
export const CleanUpGrace = Context.Reference<Effect.Effect<Duration.Duration>>("glomers/services/node/CleanUpGrace", {
  defaultValue: () => ShutdownGrace
})

/** Gets the cause of a failed start, and the effect that refuses `init`. The node stops when this has ended. */
export const OnFailedStart = Context.Reference<
  (cause: Cause.Cause<unknown>, refuse: Effect.Effect<void>) => Effect.Effect<void>
>("glomers/services/node/OnFailedStart", { defaultValue: () => (_, refuse) => refuse })

/** Makes the lifecycle of a node that is not initialised yet. */
export const make = Effect.fnUntraced(function* (
  timers: Timers["Service"],
  refuse: (request: Message, error: RpcError) => Effect.Effect<void>
): Effect.fn.Return<Lifecycle, never, Scope.Scope> {
  const quota = Quota.make(yield* NodeLimits, "requests", "startingRequests", "waitingCharacters")
  const leave = (request: Message) => Effect.sync(() => quota.remove(1, estimateLength(request.body)))
  const timeout = yield* Policy.WaitTimeout
  const phase = yield* Ref.make<Phase>({ _tag: "Uninitialised" })
  const timeouts = yield* FiberSet.make()
  const pauseOnce = yield* Effect.cached(
    Effect.timeoutOption(FiberSet.awaitEmpty(timeouts), Duration.divideUnsafe(timeout, 4))
  )

  /** Refuses the oldest held request. All requests wait equally long, so each timeout belongs to the oldest one. */
  const expireOldest = Effect.flatMap(Ref.modify(phase, takeOldest), (oldest) =>
    oldest === undefined ? Effect.void : Effect.andThen(leave(oldest), refuse(oldest, stillStarting()))
  ).pipe(Effect.uninterruptible)
  const expireLater = Effect.andThen(sleep(timers, "refuse a waiting request", timeout), expireOldest)

  return {
    phaseUnsafe: () => Ref.getUnsafe(phase),

    beginStart: (id) => Ref.set(phase, starting(id)),

    hold: Effect.fnUntraced(function* (request) {
      if (quota.refusal() !== undefined) {
        yield* pauseOnce
      }
      if (quota.refusal() === undefined && (yield* Ref.modify(phase, (now) => offer(now, request)))) {
        quota.add(1, estimateLength(request.body))
        yield* FiberSet.run(timeouts, expireLater)
      } else {
        const now = yield* Ref.get(phase)
        yield* now._tag === "Started" ? now.handle(request) : refuse(request, stillStarting())
      }
    }),

    endStart: Effect.fnUntraced(function* (handle) {
      while ((yield* Ref.get(phase))._tag === "Starting") {
        const held = yield* Ref.modify(phase, (now) => takeAllOrEnd(now, handle))
        yield* Effect.forEach(held, (request) => Effect.andThen(leave(request), () => handle(request)))
      }
      yield* FiberSet.clear(timeouts)
    })
  }
})

const starting = (id: NodeId, held: Chunk.Chunk<Message> = Chunk.empty()): Phase => ({ _tag: "Starting", id, held })

const offer = (now: Phase, request: Message): readonly [isHeld: boolean, next: Phase] =>
  now._tag === "Starting" ? [true, starting(now.id, Chunk.append(now.held, request))] : [false, now]

const takeOldest = (now: Phase): readonly [oldest: Message | undefined, next: Phase] =>
  now._tag === "Starting" && Chunk.isNonEmpty(now.held)
    ? [Chunk.headNonEmpty(now.held), starting(now.id, Chunk.tailNonEmpty(now.held))]
    : [undefined, now]

/** Takes all held requests, or ends the start if none is left. So a new request cannot overtake a held request. */
const takeAllOrEnd = (now: Phase, handle: Handle): readonly [taken: Iterable<Message>, next: Phase] =>
  now._tag === "Starting"
    ? [now.held, Chunk.isEmpty(now.held) ? { _tag: "Started", id: now.id, handle } : starting(now.id)]
    : [[], now]

const stillStarting = (): RpcError => new TemporarilyUnavailable({ text: "this node is still starting" })
