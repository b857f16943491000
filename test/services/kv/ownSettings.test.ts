/** Collections with settings that no built-in node has. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Schedule, Schema } from "effect"
import { LinKv, Policy } from "../../../src/index.ts"
import { Abort, KeyDoesNotExist, Timeout } from "../../../src/protocol/RpcError.ts"
import type { Kv } from "../../../src/services/kv/Kv.ts"
import { counters, increment } from "../../support/services/counters.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestStore from "../../support/services/TestStore.ts"

const endless: Policy.Retry = Schedule.spaced("100 millis")

describe("a collection with a user's settings", () => {
  it.effect("does not wait for a missing key, under an endless `ReadRetry` that is limited by `whileUnavailable`", () =>
    Effect.gen(function* () {
      const kv = yield* counters(TestStore.make().peer)
      assert.deepStrictEqual(yield* withTime(kv.readOption("a"), "1 second"), Option.none())
      assert.strictEqual(yield* withTime(kv.update("a", increment), "1 second"), 1)
    }).pipe(Effect.provideService(Policy.ReadRetry, Policy.whileUnavailable(endless)))
  )

  it.effect("waits for a missing key, if `ReadRetry` asks for that", () =>
    Effect.gen(function* () {
      const kv = yield* counters(TestStore.make().peer)
      yield* Effect.forkChild(Effect.delay(kv.write("a", 7), "50 millis"))
      assert.deepStrictEqual(yield* withTime(kv.readOption("a")), Option.some(7))
    }).pipe(
      Effect.provideService(
        Policy.ReadRetry,
        Schedule.while(endless, ({ input }) => input._tag === "KeyDoesNotExist")
      )
    )
  )

  it.effect("starts an update over after exactly the errors that `UpdateRetry` selects", () =>
    Effect.gen(function* () {
      const kv = yield* counters(TestStore.make().peer)
      const errors = [new Abort({ text: "retried" }), new Timeout({ text: "cancelled" })]
      const update = kv.updateEffect("a", () => errors.shift() ?? Effect.succeed(1))
      assert.strictEqual((yield* withTime(Effect.flip(update))).text, "cancelled")
    }).pipe(
      Effect.provideService(
        Policy.UpdateRetry,
        Schedule.while(endless, ({ input }) => input.definite)
      )
    )
  )

  it.effect("gives up with the last error, under a `RetryForever` that ends", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const kv = yield* counters(store.peer)
      assert.instanceOf(yield* Effect.flip(Effect.retry(kv.read("a"), Policy.retryUntilSuccess)), KeyDoesNotExist)
      assert.lengthOf(store.requests, 3)
    }).pipe(Effect.provideService(Policy.RetryForever, Schedule.recurs(2)))
  )

  it.effect("with `hasLongValues`, carries a value over a slow link only once in each direction", () =>
    Effect.gen(function* () {
      const stores: Array<Kv> = []
      const layer = Layer.effectDiscard(Effect.map(LinKv, (kv) => stores.push(kv)))
      const { sent } = yield* TestCluster.start(layer, { nodes: 1, speed: 10_000 })
      const schedule = Schedule.spaced("200 millis")
      const texts = stores[0]!.collection({ key: Schema.Int, value: Schema.String, hasLongValues: true, schedule })
      const text = "x".repeat(15_000)
      assert.strictEqual(yield* withTime(Effect.andThen(texts.createIfNotExists(1, text), texts.read(1))), text)
      assert.strictEqual(JSON.stringify(sent).split(text).length - 1, 2)
    })
  )
})
