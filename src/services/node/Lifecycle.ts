/**
 * The phases of a node, and the requests that wait while it starts. They keep their order, their number and size are
 * bounded, and every wait ends.
 */
import { Chunk, Duration, Effect, FiberSet, Ref, type Scope } from "effect"
import type { Message } from "../../protocol/Message.ts"
import type { NodeId } from "../../protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import * as Policy from "../Policy.ts"
import { sleep, type Timers } from "../Timers.ts"
import { lengthOf } from "../shared/MessageBudget.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

/** A node is `Starting` from its `init` until its layer is built or has failed, and no request waits any longer. */
export type Phase =
  | { readonly _tag: "Uninitialised" }
  | { readonly _tag: "Starting"; readonly id: NodeId; readonly held: Chunk.Chunk<Message>; readonly characters: number }
  | { readonly _tag: "Started"; readonly id: NodeId; readonly handle: Handle }

type Handle = (request: Message) => Effect.Effect<void>

export interface Lifecycle {
  phaseUnsafe(): Phase

  beginStart(id: NodeId): Effect.Effect<void>

  /**
   * Keeps a request until `endStart`, or refuses it after `Policy.DurableTimeout`. The first time that there is no
   * room, this waits for up to a quarter of that time, so a quick start refuses nothing. The node reads no input
   * meanwhile, and its start may need a later message. So from then on, a request without room is refused at once.
   */
  hold(request: Message): Effect.Effect<void>

  /** Passes the held requests to `handle`, in order, including those that arrive meanwhile or later. */
  endStart(handle: Handle): Effect.Effect<void>
}

/** Makes the lifecycle of a node that is not initialised yet. */
export const make = Effect.fnUntraced(function* (
  timers: Timers["Service"],
  refuse: (request: Message, error: RpcError) => Effect.Effect<void>
): Effect.fn.Return<Lifecycle, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const timeout = yield* Policy.DurableTimeout
  const phase = yield* Ref.make<Phase>({ _tag: "Uninitialised" })
  const timeouts = yield* FiberSet.make()
  const pauseOnce = yield* Effect.cached(
    Effect.timeoutOption(FiberSet.awaitEmpty(timeouts), Duration.divideUnsafe(timeout, 4))
  )

  /** All requests wait equally long, so a timeout belongs to the oldest request. */
  const expireOldest = Effect.flatMap(Ref.modify(phase, takeOldest), (oldest) =>
    oldest === undefined ? Effect.void : refuse(oldest, stillStarting())
  ).pipe(Effect.uninterruptible)
  const expireLater = Effect.andThen(sleep(timers, "refuse a waiting request", timeout), expireOldest)

  return {
    phaseUnsafe: () => Ref.getUnsafe(phase),

    beginStart: (id) => Ref.set(phase, starting(id)),

    hold: Effect.fnUntraced(function* (request) {
      if (isFull(yield* Ref.get(phase), limits)) {
        yield* pauseOnce
      }
      if (yield* Ref.modify(phase, (now) => offer(now, request, limits))) {
        yield* FiberSet.run(timeouts, expireLater)
      } else {
        const now = yield* Ref.get(phase)
        yield* now._tag === "Started" ? now.handle(request) : refuse(request, stillStarting())
      }
    }),

    endStart: Effect.fnUntraced(function* (handle) {
      while ((yield* Ref.get(phase))._tag === "Starting") {
        yield* Effect.forEach(yield* Ref.modify(phase, (now) => takeAllOrEnd(now, handle)), handle)
      }
      yield* FiberSet.clear(timeouts)
    })
  }
})

const starting = (id: NodeId, held: Chunk.Chunk<Message> = Chunk.empty(), characters = 0): Phase => ({
  _tag: "Starting",
  id,
  held,
  characters
})

const isFull = (now: Phase, limits: NodeLimits): boolean =>
  now._tag === "Starting" &&
  (limits.isReached("startingRequests", now.held.length) || limits.isReached("waitingCharacters", now.characters))

const offer = (now: Phase, request: Message, limits: NodeLimits): readonly [isHeld: boolean, next: Phase] =>
  now._tag === "Starting" && !isFull(now, limits)
    ? [true, starting(now.id, Chunk.append(now.held, request), now.characters + lengthOf(request.body))]
    : [false, now]

const takeOldest = (now: Phase): readonly [oldest: Message | undefined, next: Phase] => {
  if (now._tag !== "Starting" || !Chunk.isNonEmpty(now.held)) {
    return [undefined, now]
  }
  const oldest = Chunk.headNonEmpty(now.held)
  return [oldest, starting(now.id, Chunk.tailNonEmpty(now.held), now.characters - lengthOf(oldest.body))]
}

/** The start ends only when no request is left, so a new request cannot overtake those that are being handled. */
const takeAllOrEnd = (now: Phase, handle: Handle): readonly [taken: Iterable<Message>, next: Phase] =>
  now._tag === "Starting"
    ? [now.held, Chunk.isEmpty(now.held) ? { _tag: "Started", id: now.id, handle } : starting(now.id)]
    : [[], now]

const stillStarting = (): RpcError => new TemporarilyUnavailable({ text: "this node is still starting" })
