import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, describe, it } from "@effect/vitest"
import { Clock, Deferred, Duration, Effect, Exit, Fiber, Schema, Scope } from "effect"
import { TestClock } from "effect/testing"
import * as Deadlines from "../../src/services/Deadlines.ts"
import { jumpingClock } from "../support/services/jumpingClock.ts"
import { settle } from "../support/services/settle.ts"

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

/** The times are in steps of 100 ms. Each kind of event has its own offset, because a tie may go either way. */
const Wait = Schema.Struct({
  starts: upTo(15),
  lasts: Schema.NullOr(upTo(15)),
  endsAfter: Schema.NullOr(upTo(15)),
  isInterruptedAfter: upTo(30),
  ending: Schema.Literals(["succeeds", "fails", "dies"])
})

const endings = { succeeds: Exit.succeed("done"), fails: Exit.fail("no"), dies: Exit.die("bug") }
const late = Effect.succeed("late")

type Timed = (
  deferred: Deferred.Deferred<string, string>,
  duration: Duration.Duration,
  log
) => Effect.Effect<string, string>

/** A wait with a slow clean-up. */
const working = (deferred, log) =>
  Effect.onInterrupt(Deferred.await(deferred), () => Effect.delay(log("cleaned up"), 3))

const kinds = (deadlines: Deadlines.Deadlines): Record<string, readonly [ours: Timed, effects: Timed]> => ({
  await: [
    (deferred, duration) => deadlines.await(deferred, duration, () => Deferred.complete(deferred, late)),
    (deferred, duration) => Effect.timeoutOrElse(Deferred.await(deferred), { duration, orElse: () => late })
  ],
  timeoutOrElse: [
    (deferred, duration, log) => deadlines.timeoutOrElse(working(deferred, log), duration, () => late),
    (deferred, duration, log) => Effect.timeoutOrElse(working(deferred, log), { duration, orElse: () => late })
  ]
})

const after = (steps: number | null, offset: number) => Effect.sleep(100 * (steps ?? Infinity) + offset)

/** Starts a wait, and returns the list that gets its events with their times. */
const start = Effect.fnUntraced(function* (timed: Timed, wait: typeof Wait.Type) {
  const events: Array<string> = []
  const log = (event: string) => Effect.map(Clock.monotonicTimeNanos, (nanos) => events.push(`${nanos} ${event}`))
  yield* Effect.gen(function* () {
    const deferred = yield* Deferred.make<string, string>()
    const duration = Duration.millis(100 * (wait.lasts ?? Infinity) + 10)
    const fiber = yield* Effect.forkChild(timed(deferred, duration, log))
    yield* Effect.forkChild(Effect.andThen(after(wait.endsAfter, 0), Deferred.done(deferred, endings[wait.ending])))
    yield* Effect.forkChild(Effect.andThen(after(wait.isInterruptedAfter, 20), Fiber.interrupt(fiber)))
    const exit = yield* Fiber.await(fiber)
    yield* log(Exit.isSuccess(exit) ? exit.value : exit.cause.reasons[0]!._tag)
  }).pipe(Effect.delay(100 * wait.starts), Effect.forkChild)
  return events
})

/** V8 holds a closure while it compiles that closure in the background, so one collection may not be enough. */
const survivorsOf = (references: ReadonlyArray<WeakRef<object>>) =>
  Effect.sync(() => {
    setFlagsFromString("--expose-gc")
    runInNewContext("gc")()
    return references.filter((reference) => reference.deref())
  }).pipe(Effect.delay(20), Effect.repeat({ until: (survivors) => survivors.length === 0, times: 50 }))

describe.each(["await", "timeoutOrElse"])("Deadlines.%s", (kind) => {
  it.effect.prop(
    "has the results and the times of Effect.timeoutOrElse, even with a wrong wall clock or a closed scope",
    [Schema.Array(Wait), Schema.Literals([0, -60_000, 60_000]), Schema.Boolean],
    ([waits, jump, closesEarly]) =>
      Effect.gen(function* () {
        const withClock = Effect.provideService(Clock.Clock, yield* jumpingClock(jump))
        const scope = yield* Scope.fork(yield* Effect.scope)
        const both = kinds(yield* withClock(Scope.provide(Deadlines.make, scope)))[kind]!
        const events = yield* Effect.forEach(both, (timed) =>
          withClock(Effect.forEach(waits, (wait) => start(timed, wait)))
        )
        yield* Effect.andThen(settle, TestClock.adjust(750))
        yield* closesEarly ? Scope.close(scope, Exit.void) : Effect.void
        yield* TestClock.adjust("5 seconds")
        assert.deepStrictEqual(events[0], events[1])
      }).pipe(Effect.provide(TestClock.layer()))
  )

  it.effect("ends at an exact time of the TestClock, also beside waits with jitter", () =>
    Effect.gen(function* () {
      const [timed] = kinds(yield* Deadlines.make)[kind]!
      const endOf = (millis: number) =>
        Effect.flatMap(Deferred.make<string, string>(), (never) =>
          timed(never, Duration.millis(millis), () => Effect.void)
        ).pipe(Effect.andThen(Clock.currentTimeMillis))
      const lengths = Array.from({ length: 200 }, (_, step) => [100 * step + 100 / (step + 3), 100 * step + 100])
      const waits = Effect.forEach(lengths.flat(), endOf, { concurrency: "unbounded" })
      const fiber = yield* Effect.forkChild(waits, { startImmediately: true })
      yield* Effect.andThen(settle, TestClock.adjust("1 minute"))
      const ends = (yield* Fiber.join(fiber)).filter((_, index) => index % 2 === 1)
      assert.deepStrictEqual(
        ends,
        lengths.map(([, whole]) => (kind === "await" ? whole : whole! + 3))
      )
    })
  )

  it.live("shares one timer, keeps no memory of a wait that has ended, and no timer beyond its scope", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const timers = { started: 0, running: 0 }
      const sleep = (duration) =>
        Effect.suspend(() => {
          timers.started += 1
          timers.running += 1
          return Effect.ensuring(
            clock.sleep(duration),
            Effect.sync(() => (timers.running -= 1))
          )
        })
      const withClock = Effect.provideService(Clock.Clock, Object.assign(Object.create(clock), { sleep }))
      const scope = yield* Scope.fork(yield* Effect.scope)
      const [timed] = kinds(yield* withClock(Scope.provide(Deadlines.make, scope)))[kind]!
      const wait = Effect.gen(function* () {
        const deferred = yield* Deferred.make<string, string>()
        yield* Effect.forkChild(Deferred.succeed(deferred, "done"))
        yield* withClock(timed(deferred, Duration.hours(1), () => Effect.void))
        return new WeakRef(deferred)
      })

      const ended = yield* Effect.replicateEffect(wait, 50)
      assert.isEmpty(yield* survivorsOf(ended))
      assert.isAtMost(timers.started, 1)
      yield* Scope.close(scope, Exit.void)
      assert.strictEqual(timers.running, 0)
      yield* Effect.andThen(wait, settle)
      assert.strictEqual(timers.running, 0)
    })
  )
})

describe("Deadlines", () => {
  it.effect("end waits after a near tie, for which a TestClock with a date is too coarse", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(Date.UTC(2026, 0, 1))
      const deadlines = yield* Deadlines.make
      const wait = (nanos: number) =>
        deadlines.timeoutOrElse(Effect.never, Duration.nanos(BigInt(100_500_000 + nanos)), () => late)
      for (const apart of [1, 50, 100, 150, 1_000]) {
        const both = yield* Effect.forkChild(Effect.all([wait(0), wait(apart)], { concurrency: 2 }))
        yield* Effect.all([settle, TestClock.adjust("1 second"), settle])
        assert.isDefined(both.pollUnsafe())
        assert.deepStrictEqual(yield* Fiber.join(both), ["late", "late"])
      }
    })
  )
})
