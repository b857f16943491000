/** A clock that shows the CPU time of this process, so a measurement does not depend on how busy the machine is. */
import { Clock, Duration, Effect } from "effect"

const nowMicros = (): number => {
  const { system, user } = process.cpuUsage()
  return system + user
}

const nowNanos = (): bigint => BigInt(nowMicros()) * 1000n

/** Sleeps poll the clock, since no event reports that an amount of CPU time has passed. */
const lookEvery = Duration.millis(20)

/** Runs an effect with CPU time as its clock. */
export const provide = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.flatMap(Clock.Clock, (clock) => {
    const processor: Clock.Clock = {
      currentTimeMillisUnsafe: () => nowMicros() / 1000,
      currentTimeMillis: Effect.sync(() => nowMicros() / 1000),
      currentTimeNanosUnsafe: nowNanos,
      currentTimeNanos: Effect.sync(nowNanos),
      monotonicTimeNanosUnsafe: nowNanos,
      monotonicTimeNanos: Effect.sync(nowNanos),
      sleep: (duration) =>
        Effect.suspend(() => {
          const endMicros = nowMicros() + Duration.toMillis(duration) * 1000
          return Effect.whileLoop({
            while: () => nowMicros() < endMicros,
            body: () => clock.sleep(lookEvery),
            step: () => undefined
          })
        })
    }
    return Effect.provideService(effect, Clock.Clock, processor)
  })
