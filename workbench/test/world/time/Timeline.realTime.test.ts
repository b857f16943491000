import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Exit, Random, Scope } from "effect"
import { TestClock } from "effect/testing"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Network from "../../../world/network/Network.ts"
import { realTime } from "../../../world/time/Timeline.ts"

const millis = 1_000_000

/** Waits for one turn of Node's event loop. */
const nextTurn = Effect.callback((resume) => void setImmediate(() => resume(Effect.void)))

describe("RealTime", () => {
  it.effect("starts at 0, regardless of the clock", () =>
    Effect.gen(function* () {
      yield* TestClock.adjust("5 seconds")
      const time = yield* realTime
      assert.strictEqual(time.nowNanos(), 0)
      yield* TestClock.adjust("20 millis")
      assert.strictEqual(time.nowNanos(), 20 * millis)
    })
  )

  it.effect("runs events by due time, and simultaneous events in the order of scheduling", () =>
    Effect.gen(function* () {
      const time = yield* realTime
      const happened: Array<string> = []
      const after = (delay: number, name: string) =>
        time.after(delay * millis, () => happened.push(`${name} ${time.nowNanos() / millis}`))
      after(20, "d")
      after(10, "b")
      after(20, "e")
      after(0, "a")
      yield* TestClock.adjust("10 millis")
      after(10, "f")
      after(0, "c")
      yield* TestClock.adjust("10 millis")
      assert.deepStrictEqual(happened, ["a 0", "b 10", "c 10", "d 20", "e 20", "f 20"])
    })
  )

  it.effect("never runs an event synchronously, even if another event schedules it", () =>
    Effect.gen(function* () {
      const time = yield* realTime
      const happened: Array<string> = []
      time.after(0, () => {
        happened.push("first")
        time.after(0, () => happened.push("third"))
      })
      time.after(0.4 * millis, () => happened.push("second"))
      assert.deepStrictEqual(happened, [])
      yield* Effect.repeat(Effect.yieldNow, { times: 5 })
      assert.deepStrictEqual(happened, ["first", "second", "third"])
    })
  )

  it.effect("runs no more events after its scope closes", () =>
    Effect.gen(function* () {
      const scope = yield* Scope.make()
      const time = yield* Scope.provide(realTime, scope)
      let happened = 0
      time.after(0, () => happened++)
      time.after(10 * millis, () => happened++)
      yield* Scope.close(scope, Exit.void)
      time.after(0, () => happened++)
      yield* TestClock.adjust("20 millis")
      assert.strictEqual(happened, 0)
    })
  )

  it.effect("runs each event when it is due, to the millisecond", () =>
    Effect.gen(function* () {
      const time = yield* realTime
      const delays = Array.from({ length: 30 }, (_, index) => index + 1)
      const happened: Array<number> = []
      for (const delay of delays) {
        time.after(delay * millis, () => happened.push(time.nowNanos() / millis))
      }
      yield* TestClock.adjust("30 millis")
      assert.deepStrictEqual(happened, delays)
    })
  )

  it.effect("runs a thousand consecutive zero delays while the clock stands still", () =>
    Effect.gen(function* () {
      const time = yield* realTime
      let happened = 0
      const next = () => (++happened < 1000 ? time.after(0, next) : undefined)
      time.after(0, next)
      yield* Effect.repeat(Effect.yieldNow, { times: 5000 })
      assert.strictEqual(happened, 1000)
    })
  )

  it.effect.each([0, 1, 2])("runs all later events if event %i of a turn throws", (throwing) =>
    Effect.gen(function* () {
      const time = yield* realTime
      const happened = []
      for (const index of [0, 1, 2]) {
        time.after(0, () => {
          happened.push(index)
          time.after(0, () => happened.push(index + 3))
          if (index === throwing) {
            throw new Error("planted")
          }
        })
      }
      yield* Effect.repeat(Effect.yieldNow, { times: 5 })
      time.after(0, () => happened.push(6))
      yield* Effect.repeat(Effect.yieldNow, { times: 5 })
      assert.deepStrictEqual(happened, [0, 1, 2, 3, 4, 5, 6])
    })
  )

  it.effect("runs no more events after an event has closed its scope", () =>
    Effect.gen(function* () {
      const scope = yield* Scope.make()
      const time = yield* Scope.provide(realTime, scope)
      const happened = []
      time.after(0, () => {
        happened.push("closing")
        time.after(0, () => happened.push("chained"))
        Effect.runFork(Scope.close(scope, Exit.void))
      })
      time.after(0, () => happened.push("waiting"))
      yield* Effect.repeat(Effect.yieldNow, { times: 5 })
      assert.deepStrictEqual(happened, ["closing"])
    })
  )

  it.effect.each([
    { successors: 1, eventMillis: 0, perTurn: [1001, 1001] },
    { successors: 2, eventMillis: 0, perTurn: [1001, 2002] },
    { successors: 1, eventMillis: 5, perTurn: [4, 4] },
    { successors: 2, eventMillis: 50, perTurn: [1, 2] }
  ])(
    "ends its turn in a flood of events that take $eventMillis ms and schedule $successors more",
    ({ eventMillis, perTurn, successors }) =>
      Effect.gen(function* () {
        let happened = 0
        const clock = {
          ...(yield* Clock.Clock),
          monotonicTimeNanosUnsafe: () => BigInt(happened * eventMillis * millis)
        }
        const time = yield* Effect.provideService(realTime, Clock.Clock, clock)
        const event = () => ++happened < 100_000 && Array.from({ length: successors }, () => time.after(0, event))
        time.after(0, event)
        for (const expected of perTurn) {
          const before = happened
          yield* nextTurn
          assert.strictEqual(happened - before, expected)
        }
      })
  )
})

/** A network in real time with a hub, to which two nodes have sent the numbers from 0 in turn. */
const hubWith = Effect.fnUntraced(function* (count, latency, receive) {
  const [hub, even, odd] = ["n0", "n1", "n2"].map((name) => NodeId.make(name))
  const network = Network.make(yield* realTime, yield* Random.Random, { latency, latencyDistribution: "constant" })
  network.attach(hub, ({ body }) => receive(body.number))
  const sent = Array.from({ length: count }, (_, number) => number)
  for (const number of sent) {
    network.send({ src: number % 2 === 0 ? even : odd, dest: hub, body: { type: "number", number } })
  }
  return { sent, cutOdd: () => network.drop(odd, hub) }
})

describe("an inbox in real time", () => {
  it.effect.each([2, 100, 1000])("delivers %i due messages in one turn, in their order", (count) =>
    Effect.gen(function* () {
      const received = []
      const { sent } = yield* hubWith(count, 0, (number) => received.push(number))
      yield* nextTurn
      assert.deepStrictEqual(received, sent)
    })
  )

  it.effect("waits until its messages are due, and drops those of a link that was cut meanwhile", () =>
    Effect.gen(function* () {
      const received = []
      const { cutOdd, sent } = yield* hubWith(200, 100, (number) => received.push(number))
      yield* nextTurn
      yield* TestClock.adjust("99 millis")
      assert.isEmpty(received)
      cutOdd()
      yield* TestClock.adjust("1 millis")
      yield* nextTurn
      assert.deepStrictEqual(
        received,
        sent.filter((number) => number % 2 === 0)
      )
    })
  )

  it.effect("delivers the later messages if its receiver throws", () =>
    Effect.gen(function* () {
      const received = []
      yield* hubWith(3, 0, (number) => (number === 1 ? assert.fail("planted") : received.push(number)))
      yield* Effect.repeat(nextTurn, { times: 5 })
      assert.deepStrictEqual(received, [0, 2])
    })
  )
})
