import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Schedule } from "effect"
import { TestClock } from "effect/testing"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import * as Machine from "../../../src/services/raft/Machine.ts"
import { Timers } from "../../../src/services/Timers.ts"
import * as LogRecorder from "../../support/services/LogRecorder.ts"
import { settle, withTime } from "../../support/services/settle.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import { invariant } from "../../../src/services/shared/invariant.ts"

const isUrgent = (event: string) => event === "!"

/** Every event has two actions, which take a second each. The first action of "question" results in "answer". */
const start = Effect.fnUntraced(function* (capacity = 10) {
  const done: Array<string> = []
  const machine = yield* Machine.make<string>({ capacity, maxBatch: 1, isUrgent })
  const perform = (action: string) =>
    Effect.map(Effect.sleep(1000), () => (done.push(action), action === "question 1" ? "answer" : undefined))
  const fiber = yield* Effect.forkScoped(
    machine.run({ state: undefined, step: (_, [event]) => [`${event} 1`, `${event} 2`], perform })
  )
  return { done, fiber, machine }
})

const step = (_: undefined, events: ReadonlyArray<string>) => (
  invariant(!events.includes("bad"), "no event is bad"),
  []
)

describe("a machine", () => {
  it.effect("performs all actions of a step before the next event, and handles an action's result at once", () =>
    Effect.gen(function* () {
      const { done, machine } = yield* start()
      yield* machine.send("question")
      yield* machine.send("next")
      yield* withTime(Effect.sleep("6 seconds"))
      assert.deepStrictEqual(done, ["question 1", "answer 1", "answer 2", "question 2", "next 1", "next 2"])
    }).pipe(Effect.provide(Timers.layer))
  )

  // The project `fibers` must not repeat this test, because its switches between fibers end a turn at any moment.
  it.effect(
    "handles the events of one turn in one step, and a full or urgent batch before the turn ends",
    () =>
      Effect.gen(function* () {
        const batches: Array<string> = []
        const machine = yield* Machine.make<string>({ capacity: 3, maxBatch: 3, isUrgent })
        const record = (_: undefined, events: ReadonlyArray<string>) => (batches.push(events.join("")), [])
        yield* Effect.forkScoped(machine.run({ state: undefined, step: record, perform: () => Effect.void }))
        yield* settle
        assert.notInclude(
          Array.from("abcdefg!hi", (event) => machine.offerUnsafe(event)),
          false
        )
        yield* settle
        assert.deepStrictEqual(batches, ["abc", "def", "g!", "hi"])
      }).pipe(Effect.provide(Timers.layer)),
    { repeats: 0 }
  )

  it.effect("queues as many events as its capacity, and then refuses an offer and delays a sender", () =>
    Effect.gen(function* () {
      const { machine } = yield* start(2)
      yield* Effect.andThen(machine.send("busy"), settle)
      assert.deepStrictEqual(["a", "b", "c"].map(machine.offerUnsafe), [true, true, false])
      const sending = yield* Effect.forkChild(machine.send("d"))
      yield* TestClock.adjust("1 second")
      assert.isUndefined(sending.pollUnsafe())
      yield* withTime(Fiber.join(sending))
    }).pipe(Effect.provide(Timers.layer))
  )

  it.effect("refuses offers and delays no sender after it has stopped", () =>
    Effect.gen(function* () {
      const { fiber, machine } = yield* start(1)
      yield* Effect.andThen(settle, Fiber.interrupt(fiber))
      assert.isFalse(machine.offerUnsafe("a"))
      yield* withTime(Effect.forEach(["b", "c"], machine.send), "10 millis")
    }).pipe(Effect.provide(Timers.layer))
  )

  it.effect("runs its timers through Timers, until they are replaced or stopped", () =>
    Effect.gen(function* () {
      const timers = yield* Timers
      const names: Array<string> = []
      const { done, machine } = yield* Effect.provideService(start(), Timers, {
        ...timers,
        recur: (name, schedule, effect) => (names.push(name), timers.recur(name, schedule, effect))
      })
      yield* machine.startTimer("ring", Schedule.spaced(100), "replaced")
      yield* machine.startTimer("ring", Schedule.spaced(200), "b")
      yield* TestClock.adjust(500)
      yield* machine.stopTimer("ring")
      yield* withTime(Effect.sleep("7 seconds"))
      assert.deepStrictEqual({ done, names }, { done: ["b 1", "b 2", "b 1", "b 2"], names: ["ring", "ring"] })
    }).pipe(Effect.provide(Timers.layer))
  )

  it.effect("stops its node when an invariant is broken, and the waiting request fails with a crash", () =>
    Effect.gen(function* () {
      const layer = Layer.unwrap(
        Effect.gen(function* () {
          const machine = yield* Machine.make<string>({ capacity: 1, maxBatch: 1, isUrgent })
          yield* Effect.forkScoped(machine.run({ state: undefined, step, perform: () => Effect.void }))
          return Echo.toLayer({ echo: () => Effect.andThen(machine.send("bad"), Effect.never) })
        })
      )
      const node = yield* TestNode.start(layer, { onFailure: () => Effect.void, settings: LogRecorder.make().layer })
      assert.deepInclude(yield* withTime(node.ask({ type: "echo", echo: 1 })), { type: "error", code: 13 })
      const exit = yield* Fiber.await(node.program)
      assert.isTrue(Exit.hasDies(exit))
      assert.include(String(exit), "no event is bad")
    })
  )
})
