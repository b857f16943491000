import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { settle } from "../../support/services/settle.ts"
import { makeSlow } from "../../support/services/shared/makeSlow.ts"
import * as GroupCommit from "../../../src/services/namespaces/GroupCommit.ts"

const fork = <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.forkChild(effect, { startImmediately: true })

describe("GroupCommit.makeOnDemand", () => {
  it.effect("commits all waiting items on demand, even if there are none", () =>
    Effect.gen(function* () {
      const { batches, run } = makeSlow()
      const group = yield* GroupCommit.makeOnDemand(run)
      const fibers = yield* Effect.forEach(["a", "b"], (item) => fork(group.submit(item)))
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(batches, [])
      assert.isTrue(group.isWaiting())
      yield* fork(Effect.andThen(group.commit, group.commit))
      yield* TestClock.adjust("2 seconds")
      assert.isFalse(group.isWaiting())
      assert.deepStrictEqual(yield* Effect.forEach(fibers, Fiber.join), ["A", "B"])
      assert.deepStrictEqual(batches, [["a", "b"], []])
    })
  )

  it.effect("commits one batch at a time, even with concurrent callers", () =>
    Effect.gen(function* () {
      const { batches, run } = makeSlow()
      const group = yield* GroupCommit.makeOnDemand(run)
      void group.submitUnsafe("a")
      yield* Effect.andThen(fork(group.commit), settle)
      const second = yield* fork(group.commit)
      const late = yield* Effect.tap(fork(group.submit("b")), settle)
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(batches, [["a"], ["b"]])
      assert.isUndefined(late.pollUnsafe())
      yield* TestClock.adjust("1 second")
      assert.strictEqual(yield* Fiber.join(late), "B")
      yield* Fiber.join(second)
    })
  )

  it.effect("fails the commit and its submitters if the batch fails", () =>
    Effect.gen(function* () {
      const { run } = makeSlow()
      const group = yield* GroupCommit.makeOnDemand(run)
      const bad = yield* fork(group.submit("bad"))
      const commit = yield* fork(group.commit)
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* Fiber.await(commit), Exit.fail("bad"))
      assert.deepStrictEqual(yield* Fiber.await(bad), Exit.fail("bad"))
    })
  )
})
