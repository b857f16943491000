/** A number that only grows, such as a count of confirmed items, and fibers that wait until it reaches a level. */
import { Deferred, Effect, Ref } from "effect"

export interface HighWaterMark {
  /** Raises the mark to `level`, unless it is higher already. */
  raise(level: number): Effect.Effect<void>
  /** Completes once the mark is at least `level`. */
  await(level: number): Effect.Effect<void>
}

/** A mark that starts at 0. */
export const make: Effect.Effect<HighWaterMark> = Effect.gen(function* () {
  const state = yield* Ref.make({ mark: 0, raised: yield* Deferred.make<void>() })
  return {
    raise: Effect.fnUntraced(function* (level) {
      const raised = yield* Deferred.make<void>()
      const before = yield* Ref.getAndUpdate(state, ({ mark }) => ({ mark: Math.max(mark, level), raised }))
      yield* Deferred.succeed(before.raised, undefined)
    }),
    await: Effect.fnUntraced(function* (level) {
      for (let now = yield* Ref.get(state); now.mark < level; now = yield* Ref.get(state)) {
        yield* Deferred.await(now.raised)
      }
    })
  }
})
