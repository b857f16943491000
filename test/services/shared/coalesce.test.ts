import { assert, describe, it } from "@effect/vitest"
import { Array, Deferred, Effect, Exit, Fiber, Latch, Ref } from "effect"
import { coalesce } from "../../../src/services/shared/coalesce.ts"

describe("coalesce", () => {
  it.effect("shares runs, and gives no caller a run that began before its call", () =>
    Effect.gen(function* () {
      const [writes, runs] = [yield* Ref.make(0), yield* Ref.make(0)]
      const sync = coalesce(
        Effect.andThen(
          Ref.update(runs, (count) => count + 1),
          Ref.get(writes)
        ).pipe(Effect.tap(Effect.replicateEffect(Effect.yieldNow, 3)))
      )
      const write = Effect.fnUntraced(function* (turns: number) {
        yield* Effect.replicateEffect(Effect.yieldNow, turns)
        const own = yield* Ref.updateAndGet(writes, (count) => count + 1)
        assert.isAtLeast(yield* sync, own)
      })
      yield* Effect.all(
        Array.makeBy(200, (at) => write(at % 10)),
        { concurrency: "unbounded" }
      )
      assert.isBelow(yield* Ref.get(runs), 200)
    })
  )

  it.effect("gives a failure to all callers of its run", () =>
    Effect.gen(function* () {
      const exits = yield* Effect.all(Array.replicate(Effect.exit(coalesce(Effect.fail("full"))), 3), {
        concurrency: 3
      })
      assert.deepStrictEqual(exits, Array.replicate(Exit.fail("full"), 3))
    })
  )

  it.effect.each([false, true])("answers the other callers if the first is interrupted, after a turn: %s", (waits) =>
    Effect.gen(function* () {
      const [began, disk] = [yield* Latch.make(), yield* Deferred.make<number>()]
      const sync = coalesce(Effect.andThen(began.open, Deferred.await(disk)))
      const call = Effect.forkChild(sync, { startImmediately: true })
      const [first, second] = [yield* call, yield* call]
      yield* Effect.andThen(waits ? began.await : Effect.void, Fiber.interrupt(first))
      yield* Deferred.succeed(disk, 7)
      assert.deepStrictEqual([yield* Fiber.join(second), yield* sync], [7, 7])
    })
  )
})
