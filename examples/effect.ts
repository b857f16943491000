/**
 * Bugs in the cluster of Effect 4.2.3 that `it.runners` finds. Each program fails with some of the seeds 1 to 10, and
 * passes once Effect has fixed its bug.
 */
import { Effect, Layer, Number, Ref } from "effect"
import { Singleton } from "effect/cluster"
import { assert, type DataCentre } from "glomers/vitest"
import * as account from "./account.ts"

/**
 * A runner that shuts down interrupts its waiting callers. A healthy caller mistakes this for its own interruption
 * and cancels the stored message, which is then never executed.
 */
export const lostMessage = {
  layer: account.layer,
  program: ({ chaos, database, inputs }: DataCentre<2>) =>
    Effect.gen(function* () {
      const client = yield* account.Account.client
      const deposits = inputs(30)
      const deposit = (n: number) => Effect.exit(client(`a${n}`).Deposit({ id: `${n}`, amount: 1 }))
      yield* Effect.forkScoped(chaos({ seconds: 30, kinds: ["deploy"] }))
      yield* Effect.forEach(deposits, deposit, { concurrency: "unbounded" })
      yield* Effect.sleep("1 minute")
      assert.deepStrictEqual(database.query("SELECT count(*) AS stored FROM deposits"), [{ stored: deposits.length }])
    })
}

/** The highest number of ticks that one instance of a singleton made after another runner had taken over. */
const lateTicks = Ref.makeUnsafe(0)

/** A singleton that ticks twice a second. Its instances on all runners share `newest`. */
const ticker = (name: string) => {
  const newest = Ref.makeUnsafe(0)
  const ticks = Effect.gen(function* () {
    const instance = yield* Ref.updateAndGet(newest, Number.increment)
    const late = yield* Ref.make(0)
    const tick = Effect.gen(function* () {
      yield* Effect.sleep("500 millis")
      if (instance < (yield* Ref.get(newest))) {
        yield* Ref.update(lateTicks, Number.max(yield* Ref.updateAndGet(late, Number.increment)))
      }
    })
    return yield* Effect.forever(tick)
  })
  return Singleton.make(name, ticks)
}

/**
 * A runner that was paused, and then cannot reach the database, still waits ten seconds before it gives up its locks.
 * By then the locks may have expired, and another runner has started the same singleton.
 *
 * With several singletons, a fault on either runner can show the bug. Pauses last up to a minute, and locks 35 seconds.
 */
export const twoSingletons = {
  layer: Layer.mergeAll(Layer.empty, ...["a", "b", "c", "d", "e", "f"].map(ticker)),
  program: ({ chaos }: DataCentre<2>) =>
    Effect.gen(function* () {
      yield* Ref.set(lateTicks, 0)
      yield* chaos({ seconds: 300, interval: "30 seconds", kinds: ["pause", "partition"] })
      // Any pause allows one late tick: its timer fires before the runner can learn that it has lost the lock.
      assert.isAtMost(yield* Ref.get(lateTicks), 2, "ticks of a singleton that another runner had already taken over")
    })
}
