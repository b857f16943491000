/** Lets the fibers of a test run, with or without advancing the `TestClock`. */
import { Duration, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"

/**
 * Waits until no fiber is ready, without advancing the time. Effect's scheduler runs every ready fiber from
 * `setImmediate`, so that is when Node has no immediates left, except those of other calls of `settle`.
 */
export const settle: Effect.Effect<void> = Effect.callback((resume) => {
  const check = (turn: number) => {
    const immediates = process.getActiveResourcesInfo().filter((resource) => resource === "Immediate").length
    if (immediates >= settling && turn < maxTurns) {
      return void setImmediate(check, turn + 1)
    }
    settling -= 1
    resume(turn < maxTurns ? Effect.void : Effect.die(new Error("fibers keep running although no time passes")))
  }
  settling += 1
  setImmediate(check, 0)
})

let settling = 0

const maxTurns = 1_000_000

/** Runs an effect, and advances the clock in steps of 10 ms until it ends. Dies if it takes longer than `limit`. */
export const withTime = Effect.fnUntraced(function* <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  limit: Duration.Input = "1 minute"
) {
  const fiber = yield* Effect.forkChild(effect, { startImmediately: true })
  yield* settle
  for (let millis = 0; fiber.pollUnsafe() === undefined; millis += 10) {
    if (millis >= Duration.toMillis(limit)) {
      return yield* Effect.die(new Error(`no result after ${millis} ms on the test clock`))
    }
    yield* Effect.andThen(TestClock.adjust(10), settle)
  }
  return yield* Fiber.join(fiber)
})
