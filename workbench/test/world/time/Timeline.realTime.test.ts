import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { TestClock } from "effect/testing"
import { realTime } from "../../../world/time/Timeline.ts"

const millis = 1_000_000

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
})
