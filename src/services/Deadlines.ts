/**
 * The deadlines of many waits, which share one timer of Effect's `Clock`.
 *
 * `Effect.timeoutOrElse` forks two fibers, starts a timer, and interrupts a fiber, although nearly no wait times out.
 * Here a wait only enters a list. The timer is set for the earliest deadline, and is not cancelled if that wait ends.
 * So the next waits usually need no timer of their own. Once the scope has closed, the timer ends with the last wait.
 */
import { Clock, type Context, Deferred, Duration, Effect, Fiber, Function, type Scope } from "effect"

export interface Deadlines {
  /** Waits for a `Deferred`, without a fiber. If that takes `duration`, runs `onLate`, which should complete it. */
  await<A, E>(deferred: Deferred.Deferred<A, E>, duration: Duration.Duration, onLate: Late): Effect.Effect<A, E>
  /** Like `Effect.timeoutOrElse`, for any other effect. It takes one fiber, in which that effect runs. */
  timeoutOrElse<A, E, R, B, E2>(
    effect: Effect.Effect<A, E, R>,
    duration: Duration.Duration,
    orElse: () => Effect.Effect<B, E2>
  ): Effect.Effect<A | B, E | E2, R>
}

type Late = () => Effect.Effect<unknown>

export const make: Effect.Effect<Deadlines, never, Scope.Scope> = Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  const ownClock = yield* Clock.Clock
  // The `TestClock` adds up floats, so a timer that began at a fraction of a millisecond would miss a whole one.
  const [whole, fractional] = [makeList(ownClock, context, true), makeList(ownClock, context, true)]
  yield* Effect.addFinalizer(() => Effect.andThen(whole.close, fractional.close))

  /** Enters a deadline, and returns the function that removes it. A fiber with another clock gets its own timer. */
  const enter = (fiber: Fiber.Fiber<unknown, unknown>, duration: Duration.Duration, expire: () => void) => {
    if (!Duration.isFinite(duration)) {
      return Function.constVoid
    }
    const clock = fiber.getRef(Clock.Clock)
    const at = clock.monotonicTimeNanosUnsafe() + Duration.toNanosUnsafe(duration)
    const list =
      clock !== ownClock ? makeList(clock, fiber.context, false) : at % 1_000_000n === 0n ? whole : fractional
    return list.add({ at, expire })
  }

  return {
    await: (deferred, duration, onLate) =>
      Effect.uninterruptibleMask((restore) =>
        Effect.withFiber((fiber) => {
          if (Deferred.isDoneUnsafe(deferred)) {
            return Deferred.await(deferred)
          }
          const remove = enter(fiber, duration, () => Effect.runForkWith(fiber.context)(Effect.suspend(onLate)))
          return Effect.ensuring(restore(Deferred.await(deferred)), Effect.sync(remove))
        })
      ),

    timeoutOrElse: <A, E, R, B, E2>(
      effect: Effect.Effect<A, E, R>,
      duration: Duration.Duration,
      orElse: () => Effect.Effect<B, E2>
    ) =>
      Effect.withFiber((parent) =>
        Effect.callback<A | B, E | E2>((resume) => {
          const child = Effect.runForkWith(parent.context as Context.Context<R>)(effect)
          const exit = child.pollUnsafe()
          if (exit !== undefined) {
            return resume(exit)
          }
          let isLate = false
          const remove = enter(parent, duration, () => {
            isLate = true
            child.interruptUnsafe(parent.id)
          })
          child.addObserver((ended) => {
            remove()
            resume(isLate ? Effect.suspend(orElse) : ended)
          })
          return Fiber.interrupt(child)
        })
      )
  }
})

/** The deadlines on one clock. */
interface List {
  /** Returns the function that removes the deadline. */
  add(deadline: Deadline): () => void
  /** Ends the timer, unless a deadline still needs it. */
  readonly close: Effect.Effect<void>
}

interface Deadline {
  /** The time on the monotonic clock, in nanoseconds. */
  readonly at: bigint
  readonly expire: () => void
}

/** The list is mutable, like a `FiberSet`: it holds only what fibers wait for. */
const makeList = (clock: Clock.Clock, context: Context.Context<never>, keepsTimer: boolean): List => {
  /** The earliest deadline is the first. A new one is usually the last, and the first usually ends first. */
  const deadlines: Array<Deadline> = []
  let timer: { readonly at: bigint; fiber?: Fiber.Fiber<void> } | undefined

  /** Makes sure that the timer fires by the earliest deadline. */
  const setTimer = (): void => {
    const at = deadlines[0]?.at
    if (at === undefined ? keepsTimer : timer !== undefined && timer.at <= at) {
      return
    }
    timer?.fiber?.interruptUnsafe()
    // The timer is entered before its fiber starts, because a very short sleep of the `TestClock` ends at once.
    const next: typeof timer = at === undefined ? undefined : { at }
    timer = next
    if (next !== undefined) {
      next.fiber = Effect.runForkWith(context)(fireAt(next.at))
    }
  }

  const fireAt = (at: bigint): Effect.Effect<void> => {
    const left = at - clock.monotonicTimeNanosUnsafe()
    return Effect.map(left > 0n ? clock.sleep(Duration.nanos(left)) : Effect.yieldNow, () => {
      // A real timer may fire a little early. A deadline that an `expire` adds waits for the next timer.
      const now = clock.monotonicTimeNanosUnsafe()
      const due = deadlines.filter((deadline) => deadline.at <= at || deadline.at <= now)
      timer = undefined
      due.forEach((deadline) => remove(deadline) && deadline.expire())
      setTimer()
    })
  }

  const remove = (deadline: Deadline): boolean => {
    const index = deadlines.indexOf(deadline)
    return index >= 0 && deadlines.splice(index, 1).length > 0
  }

  return {
    add: (deadline) => {
      deadlines.splice(deadlines.findLastIndex(({ at }) => at <= deadline.at) + 1, 0, deadline)
      setTimer()
      return () => void (remove(deadline) && setTimer())
    },
    close: Effect.suspend(() => {
      keepsTimer = false
      const idle = deadlines.length === 0 ? timer?.fiber : undefined
      setTimer()
      return idle === undefined ? Effect.void : Fiber.interrupt(idle)
    })
  }
}
