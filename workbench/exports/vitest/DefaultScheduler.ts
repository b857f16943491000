/** Applies an order of fibers to Effect's default scheduler, which `it.effect` and `Effect.runPromise` use. */
import { Clock, Context, Effect, type Fiber, Predicate, Scheduler } from "effect"
import type { TestClock } from "effect/testing"
import { clearImmediate, setImmediate } from "node:timers"
import type { FiberOrder } from "../../world/time/FiberOrder.ts"
import * as FiberRuntime from "../../world/time/FiberRuntime.ts"

export interface DefaultScheduler {
  /** The order in force. Without one, fibers run as usual. */
  order: FiberOrder | undefined
  /** The number of operations that fibers have run on this scheduler. */
  operations: number
}

/** Takes over the default scheduler for the rest of the process. */
export const takeOver: Effect.Effect<DefaultScheduler> = Effect.suspend(() => {
  const self: DefaultScheduler = { order: undefined, operations: 0 }
  const clocks = new WeakSet<Clock.Clock>()
  const delayClockOf = (fiber: Fiber.Fiber<unknown, unknown>) => {
    const clock = fiber.getRef(Clock.Clock)
    if (!clocks.has(clock) && isTestClock(clock)) {
      clocks.add(clock)
      delay(clock, self)
    }
  }
  Context.get(Context.empty(), Scheduler.Scheduler).shouldYield = (fiber) => {
    self.operations += 1
    if (self.order !== undefined) {
      delayClockOf(fiber)
    }
    return self.order?.shouldYield(fiber) === true || Scheduler.MixedScheduler.prototype.shouldYield(fiber)
  }
  Effect.runFork(Effect.suspend(() => Effect.void))
  return self.operations > 0
    ? Effect.succeed(self)
    : FiberRuntime.unsupported("fibers do not share a default scheduler")
})

/** Runs an effect on another scheduler, where it takes no turns of an order. */
export const runOutside = <A>(effect: Effect.Effect<A>): Promise<A> =>
  Effect.runPromise(effect, { scheduler: withRealTimers })

/** A test may have replaced the global timers, which Effect's own scheduler uses. */
const withRealTimers = new Scheduler.MixedScheduler("async", (task) => {
  const immediate = setImmediate(task)
  return () => clearImmediate(immediate)
})

const isTestClock = (clock: Clock.Clock): clock is TestClock.TestClock =>
  Predicate.hasProperty(clock, "adjust") && Predicate.hasProperty(clock, "setTime")

/**
 * Tests fork a fiber and then adjust the `TestClock`, which gives the fiber a fixed number of turns to fall asleep. A
 * preempted fiber needs more turns, so the clock now waits for all ready fibers first.
 */
const delay = (clock: TestClock.TestClock, scheduler: DefaultScheduler): void => {
  const { adjust, setTime } = clock
  const idle = Effect.suspend(() => (scheduler.order === undefined ? Effect.void : untilIdle(scheduler)))
  const delayed: Pick<TestClock.TestClock, "adjust" | "setTime"> = {
    adjust: (duration) => Effect.andThen(idle, adjust.call(clock, duration)),
    setTime: (timestamp) => Effect.andThen(idle, setTime.call(clock, timestamp))
  }
  Object.assign(clock, delayed)
}

/** Yields until no other fiber runs. Its own operations are not counted, because Effect does not ask the scheduler. */
export const untilIdle = Effect.fnUntraced(
  function* (scheduler: DefaultScheduler) {
    let idle = 0
    for (let yields = 0; idle < idleYields && yields < maxYields; yields++) {
      const before = scheduler.operations
      yield* Effect.yieldNow
      idle = scheduler.operations === before ? idle + 1 : 0
    }
  },
  Effect.provideService(Scheduler.PreventSchedulerYield, true)
)

/** A task may only schedule another task, as when a latch opens, so one yield without operations proves nothing. */
const idleYields = 3

/** A fiber that polls is always ready. */
const maxYields = 100
