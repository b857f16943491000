import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Schema } from "effect"
import * as WorkQueue from "../../nats/WorkQueue.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const open = WorkQueue.open("jobs", Schema.fromJsonString(Schema.Int))
const second = Duration.seconds(1)

/** The server keeps real time. With this much, a heartbeat is still in time if a busy machine delays it by 2 s. */
const holdTime = Duration.seconds(3)

const values = <A>(taken: ReadonlyArray<WorkQueue.Taken<A>>) => taken.map(({ value }) => value)

describe.skipIf(!NatsServer.isInstalled)("a work queue", () => {
  it.live("stores each item once, and gives it to one worker", () =>
    Effect.gen(function* () {
      const queue = yield* open
      yield* Effect.forEach([1, 2, 2, 1, 3], (item) => queue.put(`a.${item}`, item))
      yield* queue.put("b.1", 7)
      const [one, other] = yield* Effect.all([queue.taker("a"), queue.taker("a")])
      const first = yield* one(2, second)
      // The items still exist for a process that adds them again.
      yield* queue.put("a.1", 1)
      const rest = yield* other(2, second)
      assert.sameMembers([...values(first), ...values(rest)], [1, 2, 3])
      yield* Effect.forEach([...first, ...rest], ({ done }) => done)
      yield* queue.put("a.1", 1)
      assert.deepStrictEqual(values(yield* one(1, second)), [1])
      assert.deepStrictEqual(values(yield* (yield* queue.taker("b"))(1, second)), [7])
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  it.live("gives an item to another worker if it was returned or abandoned", () =>
    Effect.gen(function* () {
      const queue = yield* open
      const take = yield* queue.taker("a")
      yield* queue.put("a.1", 1)
      const [given] = yield* take(1, second)
      yield* given!.giveBack
      const [held] = yield* take(1, second)
      assert.strictEqual(held?.times, 2)
      const work = yield* Effect.forkChild(held!.working(Effect.never))
      // This take waits longer than the queue would wait for a silent worker.
      assert.deepStrictEqual(yield* take(1, Duration.sum(holdTime, second)), [])
      yield* Fiber.interrupt(work)
      const [again] = yield* take(1, Duration.seconds(20))
      assert.strictEqual(again?.times, 3)
    }).pipe(Effect.provideService(WorkQueue.HoldTime, holdTime), Effect.provide(NatsServer.layerConnected))
  )

  it.live("survives a restart of the server, without withdrawn items", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const queue = yield* open
      const take = yield* queue.taker("a")
      const [first] = yield* Effect.forEach([1, 2, 3], (item) => queue.put(`a.${item}`, item))
      yield* server.kill
      yield* server.start
      yield* Effect.eventually(first!)
      assert.deepStrictEqual(values(yield* Effect.eventually(take(5, second))), [2, 3])
      yield* queue.close("a")
      yield* queue.put("a.1", 5)
      assert.sameMembers(values(yield* (yield* queue.taker("a"))(3, second)), [2, 3, 5])
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )
})
