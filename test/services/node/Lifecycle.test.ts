import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import type { Message } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Lifecycle from "../../../src/services/node/Lifecycle.ts"
import { Timers } from "../../../src/services/Timers.ts"
import { settle } from "../../support/services/settle.ts"
import { request } from "../../support/services/TestStdio.ts"
import { defaultLimits, makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"

const makeStarting = Effect.gen(function* () {
  const [refused, handled]: [Array<unknown>, Array<unknown>] = [[], []]
  const timers = yield* Effect.provide(Timers, Timers.layer)
  const lifecycle = yield* Lifecycle.make(timers, ({ body }, { code }) =>
    Effect.sync(() => refused.push([body.msg_id, code]))
  )
  yield* lifecycle.beginStart(NodeId.make("n1"))
  const handle = ({ body }: Message) => Effect.asVoid(Effect.sync(() => handled.push(body.msg_id)))
  return {
    add: (id: number) => lifecycle.hold(request(id, "x".repeat(1_000))),
    drain: lifecycle.endStart(handle),
    refused,
    handled
  }
})

describe("a starting node", () => {
  it.effect("definitely refuses each request after four seconds, and passes on the others in order", () =>
    Effect.gen(function* () {
      const { add, drain, handled, refused } = yield* makeStarting
      yield* add(1)
      yield* TestClock.adjust("3999 millis")
      yield* Effect.forEach([2, 3], add)
      assert.deepStrictEqual(refused, [])
      yield* TestClock.adjust("1 millis")
      yield* Effect.andThen(drain, add(4))
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual({ handled, refused }, { handled: [2, 3, 4], refused: [[1, 11]] })
    })
  )

  it.effect("holds the maximum number of requests, and makes the next one wait without losing it", () =>
    Effect.gen(function* () {
      const { add, drain, handled } = yield* makeStarting
      yield* Effect.forEach(Array.range(1, defaultLimits.startingRequests), add)
      const next = yield* Effect.forkChild(add(defaultLimits.startingRequests + 1))
      yield* settle
      assert.isUndefined(next.pollUnsafe())
      yield* Effect.andThen(drain, Fiber.join(next))
      assert.deepStrictEqual(handled, Array.range(1, defaultLimits.startingRequests + 1))
    })
  )

  it.effect.each([{ startingRequests: 2 }, { waitingCharacters: 2_000 }])(
    "holds up the input only once and for a second, as the start may need a later message: %j",
    (sizes) =>
      Effect.gen(function* () {
        const { add, drain, handled, refused } = yield* Effect.provideService(
          makeStarting,
          NodeLimits,
          makeLimits(sizes)
        )
        const adding = yield* Effect.forkChild(Effect.forEach([1, 2, 3, 4], add))
        yield* TestClock.adjust("999 millis")
        assert.isUndefined(adding.pollUnsafe())
        yield* TestClock.adjust("1 millis")
        assert.isDefined(adding.pollUnsafe())
        // The first two requests expire, which makes room again.
        yield* TestClock.adjust("3 seconds")
        yield* Effect.andThen(add(5), drain)
        assert.deepStrictEqual({ handled, refused }, { handled: [5], refused: [3, 4, 1, 2].map((id) => [id, 11]) })
      })
  )
})
