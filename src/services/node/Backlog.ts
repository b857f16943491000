/**
 * The requests that arrive while a node starts. They keep their order, their number and size are bounded, and every
 * wait ends.
 */
import { Chunk, Duration, Effect, FiberSet, Ref, type Scope } from "effect"
import type { Message } from "../../protocol/Message.ts"
import { type RpcError, TemporarilyUnavailable } from "../../protocol/RpcError.ts"
import * as Policy from "../Policy.ts"
import { sleep, type Timers } from "../Timers.ts"
import { lengthOf } from "../shared/MessageBudget.ts"
import { NodeLimits } from "../shared/NodeLimits.ts"

export interface Backlog {
  /**
   * Keeps a request until `drain`, or refuses it after `Policy.DurableTimeout`. The first time that the backlog is
   * full, this waits for up to a quarter of that time, so a quick start refuses nothing. The node reads no input
   * meanwhile, and its start may need a later message. So from then on, a full backlog refuses a request at once.
   */
  add(request: Message): Effect.Effect<void>

  /** Passes all requests to `handle`, in order, including those that are added meanwhile or later. */
  drain(handle: Handle): Effect.Effect<void>
}

type Handle = (request: Message) => Effect.Effect<void>

type State =
  | { readonly _tag: "Holding"; readonly requests: Chunk.Chunk<Message>; readonly characters: number }
  | { readonly _tag: "Drained"; readonly handle: Handle }

/** Makes an empty backlog. */
export const make = Effect.fnUntraced(function* (
  timers: Timers["Service"],
  refuse: (request: Message, error: RpcError) => Effect.Effect<void>
): Effect.fn.Return<Backlog, never, Scope.Scope> {
  const limits = yield* NodeLimits
  const timeout = yield* Policy.DurableTimeout
  const state = yield* Ref.make(empty)
  const timeouts = yield* FiberSet.make()

  /** Changes the state, and then runs the effect that goes with the change. */
  const transition = (next: (state: State) => readonly [Effect.Effect<unknown>, State]): Effect.Effect<void> =>
    Effect.asVoid(Effect.flatten(Ref.modify(state, next)))

  /** All requests wait equally long, so a timeout belongs to the oldest request. */
  const expireOldest = transition((now) => {
    if (now._tag === "Drained" || !Chunk.isNonEmpty(now.requests)) {
      return [Effect.void, now]
    }
    const oldest = Chunk.headNonEmpty(now.requests)
    const rest = holding(Chunk.tailNonEmpty(now.requests), now.characters - lengthOf(oldest.body))
    return [refuse(oldest, stillStarting()), rest]
  }).pipe(Effect.uninterruptible)
  const expireLater = Effect.andThen(sleep(timers, "refuse a waiting request", timeout), expireOldest)

  const pauseOnce = yield* Effect.cached(
    Effect.timeoutOption(FiberSet.awaitEmpty(timeouts), Duration.divideUnsafe(timeout, 4))
  )

  const addOr = (request: Message, whenFull: () => Effect.Effect<void>): Effect.Effect<void> =>
    transition((now) => {
      if (now._tag === "Drained") {
        return [Effect.suspend(() => now.handle(request)), now]
      }
      const { characters, requests } = now
      if (limits.isReached("startingRequests", requests.length) || limits.isReached("waitingCharacters", characters)) {
        return [whenFull(), now]
      }
      const held = holding(Chunk.append(requests, request), characters + lengthOf(request.body))
      return [FiberSet.run(timeouts, expireLater), held]
    })

  const add: Backlog["add"] = (request) =>
    addOr(request, () =>
      Effect.andThen(
        pauseOnce,
        addOr(request, () => refuse(request, stillStarting()))
      )
    )

  const drain: Backlog["drain"] = (handle) =>
    transition((now) =>
      now._tag === "Holding" && Chunk.isNonEmpty(now.requests)
        ? [Effect.andThen(Effect.forEach(now.requests, handle), drain(handle)), empty]
        : [FiberSet.clear(timeouts), { _tag: "Drained", handle }]
    )

  return { add, drain }
})

const holding = (requests: Chunk.Chunk<Message>, characters: number): State => ({
  _tag: "Holding",
  requests,
  characters
})

const empty = holding(Chunk.empty(), 0)

const stillStarting = (): RpcError => new TemporarilyUnavailable({ text: "this node is still starting" })
