import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, FiberMap, Schedule, Schema } from "effect"
import { TestClock } from "effect/testing"
import * as MachineTimers from "../../../src/services/raft/MachineTimers.ts"
import { Timers } from "../../../src/services/Timers.ts"
import { settle } from "../../support/services/settle.ts"

/** No delay is a multiple of the pauses between the commands, because a tie may go either way. */
const schedules = { spaced: Schedule.spaced(301), growing: Schedule.exponential(151), once: Schedule.duration(251) }

const Command = Schema.Struct({
  name: Schema.Literals(["a", "b"]),
  starts: Schema.Literals(["spaced", "spaced", "spaced", "growing", "once", "nothing"]),
  pause: Schema.Literals([0, 100, 100, 200, 500])
})

/** Timers of which each start takes a new fiber. */
const plain = Effect.gen(function* () {
  const [timers, fibers] = [yield* Timers, yield* FiberMap.make()]
  return {
    start: (name, schedule, fire) =>
      FiberMap.run(fibers, name, Effect.scoped(Effect.andThen(timers.recur(name, schedule, fire), Effect.never))),
    stop: (name) => FiberMap.remove(fibers, name)
  }
})

/** The times at which timers fire, each with the number of the command that started the timer. */
const firings = Effect.fnUntraced(
  function* (make, commands) {
    const timers = yield* make
    const fired = []
    for (const [number, { name, pause, starts }] of commands.entries()) {
      const fire = Effect.map(Clock.currentTimeMillis, (now) => void fired.push(`${now}: ${number}`))
      yield* starts === "nothing" ? timers.stop(name) : timers.start(name, schedules[starts], fire)
      yield* pass(pause)
    }
    yield* pass(700)
    return fired.toSorted()
  },
  Effect.scoped,
  Effect.provide([TestClock.layer(), Timers.layer], { local: true })
)

const pass = (millis: number) => Effect.andThen(settle, Effect.andThen(TestClock.adjust(millis), settle))

describe("the timers of a machine", () => {
  it.effect.prop("fire like timers that are replaced at each start", [Schema.Array(Command)], ([commands]) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* firings(MachineTimers.make, commands), yield* firings(plain, commands))
    })
  )

  it.effect("need no new timer for each restart, and wait only by `Timers`", () =>
    Effect.gen(function* () {
      const standard = yield* Timers
      const names = []
      const recur = (name, ...rest) => (names.push(name), standard.recur(name, ...rest))
      const timers = yield* Effect.provideService(MachineTimers.make, Timers, { recur })
      const fired = []
      const fire = Effect.map(Clock.currentTimeMillis, (now) => void fired.push(now))

      yield* Effect.replicateEffect(Effect.andThen(timers.start("a", schedules.spaced, fire), pass(10)), 50)
      yield* pass(300)
      assert.deepStrictEqual(fired, [490 + 301])
      assert.deepStrictEqual(names, ["a", "a", "a", "a"])
    }).pipe(Effect.provide(Timers.layer))
  )
})
