import { assert, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Scheduler } from "effect"
import { TestClock } from "effect/testing"
import { Node, NodeId, TestNode } from "../../../src/index.ts"
import { Echo } from "../../../src/protocol.ts"

const relay = Echo.toLayer(
  Effect.map(Node, (node) => ({ echo: (request) => node.call(Echo.echo, NodeId.make("n2"), request) }))
)

const start = TestNode.start(relay, {
  nodeIds: ["n1", "n2"],
  peers: { n2: () => Effect.as(Effect.yieldNow, { type: "echo_ok", echo: 1 }) }
})

it.effect.each([
  { name: "adjust", move: TestClock.adjust(60_000) },
  { name: "setTime", move: TestClock.setTime(60_000) }
])("$name waits for a peer that answers at once", ({ move }) =>
  Effect.gen(function* () {
    const node = yield* start
    const calls = Effect.replicateEffect(node.call(Echo.echo, { echo: 1 }), 50)
    const endedAt = yield* Effect.forkChild(Effect.andThen(calls, Clock.currentTimeMillis))
    yield* move
    assert.strictEqual(yield* Fiber.join(endedAt), 0)
  })
)

it.effect("the clock moves although a fiber calls the node many times in each turn", () =>
  Effect.gen(function* () {
    const tellTime = Echo.toLayer({ echo: () => Effect.map(Clock.currentTimeMillis, (echo) => ({ echo })) })
    const node = yield* TestNode.start(tellTime)
    const poll = Effect.repeat(node.call(Echo.echo, { echo: 0 }), { until: ({ echo }) => echo === 100 })
    const polling = yield* Effect.forkChild(poll)
    yield* TestClock.adjust(100)
    yield* Fiber.join(polling)
    assert.isBelow(node.sent.length, 10_000)
  })
)

it.effect("the clock does not wait anew at each step for a fiber that never rests", () =>
  Effect.gen(function* () {
    yield* start
    let turns = 0
    yield* Effect.forkChild(Effect.forever(Effect.map(Effect.yieldNow, () => turns++)))
    yield* Effect.replicateEffect(TestClock.adjust(1), 1_000)
    assert.strictEqual(yield* Clock.currentTimeMillis, 1_000)
    assert.isBelow(turns, 10_000)
  })
)

it.effect("the clock waits for a peer again after a fiber has polled during a step", () =>
  Effect.gen(function* () {
    const node = yield* start
    for (const now of [60_000, 180_000, 300_000, 420_000, 540_000, 660_000]) {
      const polling = yield* Effect.forkChild(Effect.forever(Effect.yieldNow))
      yield* TestClock.adjust(60_000)
      yield* Fiber.interrupt(polling)
      const calls = Effect.replicateEffect(node.call(Echo.echo, { echo: 1 }), 10)
      const endedAt = yield* Effect.forkChild(Effect.andThen(calls, Clock.currentTimeMillis))
      yield* TestClock.adjust(60_000)
      assert.strictEqual(yield* Fiber.join(endedAt), now)
    }
  })
)

it.effect.each([2, 5, 100])("the clock waits for a peer again after a fiber has polled during %i steps", (steps) =>
  Effect.gen(function* () {
    const node = yield* start
    const polling = yield* Effect.forkChild(Effect.forever(Effect.yieldNow))
    yield* Effect.replicateEffect(TestClock.adjust(1), steps)
    yield* Fiber.interrupt(polling)
    for (const count of [2, 50]) {
      const now = yield* Clock.currentTimeMillis
      const calls = Effect.replicateEffect(node.call(Echo.echo, { echo: 1 }), count)
      const endedAt = yield* Effect.forkChild(Effect.andThen(calls, Clock.currentTimeMillis))
      yield* TestClock.adjust(60_000)
      assert.strictEqual(yield* Fiber.join(endedAt), now)
    }
  })
)

it.effect("concurrent moves of the clock keep their order", () =>
  Effect.gen(function* () {
    yield* start
    yield* Effect.all([TestClock.setTime(100), TestClock.adjust(5), TestClock.adjust(2)], { concurrency: 3 })
    assert.strictEqual(yield* Clock.currentTimeMillis, 107)
  })
)

it.live("the real clock and the default scheduler, which all tests share, are not changed", () =>
  Effect.gen(function* () {
    yield* start
    yield* Effect.provideService(start, Clock.Clock, yield* TestClock.make())
    assert.isFalse(Object.hasOwn(yield* Scheduler.Scheduler, "shouldYield"))
    assert.notProperty(yield* Clock.Clock, "adjust")
  })
)
