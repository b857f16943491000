import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Schedule, Schema } from "effect"
import { TestClock } from "effect/testing"
import * as MachineTimers from "../../../src/services/raft/MachineTimers.ts"
import { Timers } from "../../../src/services/Timers.ts"
import { inexactTimers, maxOffMillis, timesOn } from "../../support/services/inexactClock.ts"
import { settle } from "../../support/services/settle.ts"

/** No delay is a multiple of the pauses between the commands, because a tie may go either way. */
const schedules = { spaced: Schedule.spaced(301), growing: Schedule.exponential(151), once: Schedule.duration(251) }

const Command = Schema.Struct({
  name: Schema.Literals(["a", "b"]),
  does: Schema.Literals(["spaced", "spaced", "spaced", "growing", "once", "stop", "stop all"]),
  pause: Schema.Literals([0, 100, 100, 200, 500])
})

/** A replacement of `Timers`, under which each start takes a new fiber. */
const replaced = (change = (schedule) => schedule) =>
  Layer.effect(
    Timers,
    Effect.map(Timers, (timers) =>
      Object.assign(Object.create(timers), {
        recur: (name, schedule, fire) => timers.recur(name, change(schedule), fire)
      })
    )
  ).pipe(Layer.provide(Timers.layer))

/** The times at which timers fire, each with the number of the command that started the timer. */
const firings = (layer: Layer.Layer<Timers>, commands: ReadonlyArray<typeof Command.Type>) =>
  Effect.gen(function* () {
    const timers = yield* MachineTimers.make
    const fired = []
    for (const [number, { does, name, pause }] of commands.entries()) {
      const fire = Effect.map(Clock.currentTimeMillis, (now) => void fired.push(`${now}: ${number}`))
      yield* { stop: timers.stop(name), "stop all": timers.stopAll }[does] ?? timers.start(name, schedules[does], fire)
      yield* pass(pause)
    }
    yield* pass(700)
    return fired.toSorted()
  }).pipe(Effect.scoped, Effect.provide([TestClock.layer(), layer], { local: true }))

const pass = (millis: number) => Effect.andThen(settle, Effect.andThen(TestClock.adjust(millis), settle))

/** Runs a program with timers, and keeps them running after its end. */
const withTimers = (program) =>
  Effect.flatMap(MachineTimers.make, program).pipe(
    Effect.andThen(Effect.never),
    Effect.scoped,
    Effect.provide(Timers.layer)
  )

const start = { name: "a", does: "spaced", pause: 100 } as const

describe("the timers of a machine", () => {
  it.effect.prop("fire like timers that are replaced at each start", [Schema.Array(Command)], ([commands]) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* firings(Timers.layer, commands), yield* firings(replaced(), commands))
    })
  )

  it.effect("follow the schedule of a replaced `Timers` from their last start", () =>
    Effect.gen(function* () {
      const slower = replaced(() => Schedule.spaced(777))
      assert.deepStrictEqual(yield* firings(slower, [start, start, start]), ["977: 2"])
    })
  )

  it.effect("all stop at once", () =>
    Effect.gen(function* () {
      assert.isEmpty(yield* firings(Timers.layer, [start, { ...start, name: "b" }, { ...start, does: "stop all" }]))
    })
  )

  it.effect("need no new sleep for each restart", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const sleeps = []
      const sleep = (duration) => (sleeps.push(clock.currentTimeMillisUnsafe()), clock.sleep(duration))
      const timers = yield* MachineTimers.make
      const restart = timers
        .start("a", schedules.spaced, Effect.void)
        .pipe(Effect.provideService(Clock.Clock, Object.assign(Object.create(clock), { sleep })))

      yield* Effect.replicateEffect(Effect.andThen(restart, pass(10)), 50)
      yield* pass(300)
      assert.deepStrictEqual(sleeps, [0, 301, 300 + 301, 490 + 301])
    }).pipe(Effect.provide(Timers.layer))
  )

  it.effect("take a restart that comes while they fire", () =>
    Effect.gen(function* () {
      const times = yield* timesOn(
        () => 0,
        1_000,
        (record) =>
          withTimers((timers) => timers.start("a", schedules.spaced, timers.start("a", schedules.once, record)))
      )
      assert.deepStrictEqual(times, [301 + 251])
    })
  )

  it.effect.each(inexactTimers)("never fire early, and do not drift, if real timers are $timers", ({ offMillis }) =>
    Effect.gen(function* () {
      const times = yield* timesOn(offMillis, 2_050, (record) =>
        withTimers((timers) => timers.start("a", Schedule.spaced(100), record))
      )
      assert.lengthOf(times, 20)
      times.forEach((time, index) => assert.closeTo(time, 100 * (index + 1) + maxOffMillis / 2, maxOffMillis / 2))
    })
  )
})
