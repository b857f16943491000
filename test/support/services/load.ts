/** Puts a `TestCluster` under load, and measures what its nodes send. */
import { Array, type Duration, Effect, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import type { Message } from "../../../src/protocol/Message.ts"
import { makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { withTime } from "./settle.ts"

/** Starts `count` requests, one after each `gap`, whatever the replies. Returns all results. */
export const atRate = Effect.fnUntraced(function* <A>(
  count: number,
  gap: Duration.Input,
  request: (index: number) => Effect.Effect<A>
) {
  const fibers = yield* Effect.forEach(Array.range(0, count - 1), (index) =>
    Effect.tap(Effect.forkChild(request(index)), TestClock.adjust(gap))
  )
  return yield* withTime(Fiber.joinAll(fibers))
})

/** Makes all requests at the same time. */
export const atOnce = <A>(requests: ReadonlyArray<Effect.Effect<A>>): Effect.Effect<ReadonlyArray<A>> =>
  withTime(Effect.all(requests, { concurrency: "unbounded" }))

export const charactersOf = (messages: ReadonlyArray<Message>): number => JSON.stringify(messages).length

export const withLimits = (sizes: Record<string, number>): Layer.Layer<never> =>
  Layer.succeed(NodeLimits, makeLimits(sizes))
