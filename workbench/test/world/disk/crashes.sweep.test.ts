import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber } from "effect"
import * as Draw from "../../../world/time/Draw.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { seeds, sweep } from "../../support/sweep.ts"
import { fork, run } from "../../support/world/disk/machine.ts"

/**
 * The records that a node recovers after each of several crashes during appends, syncs, failures and checkpoints, with
 * the times.
 */
const crashes = (seed: string) =>
  run(seed, ({ disk, nowMillis, open }) =>
    Effect.gen(function* () {
      const random = Seeds.random(seed, "node")
      const found: Array<unknown> = []
      let next = 0
      let synced: ReadonlyArray<number> = []
      for (let life = 0; life < 8; life++) {
        const { log, recovered } = yield* open
        // All synced records are recovered in order, followed by a prefix of the later records.
        assert.deepStrictEqual(recovered.slice(0, synced.length), synced, `seed ${seed}, life ${life}`)
        assert.isTrue(recovered.every((item, index) => item === index))
        found.push([nowMillis(), recovered.length - synced.length])
        next = recovered.length
        synced = recovered
        const dies = yield* fork(Effect.sleep(5 + 30 * random.nextDoubleUnsafe()))
        const lives = Effect.gen(function* () {
          for (;;) {
            yield* Effect.sleep(3 * random.nextDoubleUnsafe())
            const draw = random.nextDoubleUnsafe()
            disk.setFault(draw < 0.1 ? "failing" : undefined)
            for (let count = Draw.integerBelow(random, 4); count > 0; count--) {
              log.append(next++)
            }
            const all = Array.from({ length: next }, (_, index) => index)
            const done = draw > 0.8 ? log.replace(all) : log.sync
            const exit = yield* Effect.exit(done)
            if (Exit.isSuccess(exit)) {
              synced = all.length > synced.length ? all : synced
            }
          }
        })
        yield* Effect.raceFirst(Effect.all([lives, lives, lives], { concurrency: 3 }), Fiber.join(dies))
        disk.crash()
        disk.setFault(undefined)
      }
      return found
    })
  )

describe("a log on a simulated disk", () => {
  it.effect.each(sweep(200))(
    "never loses synced records, and recovers other surviving records in order, in seed %s",
    (seed) => crashes(seed)
  )

  it.effect("behaves the same with the same seed, and differently with another seed", () =>
    Effect.gen(function* () {
      const once = yield* crashes("1")
      assert.deepStrictEqual(yield* crashes("1"), once)
      assert.notDeepEqual(yield* crashes("2"), once)
    })
  )

  it.effect("sometimes recovers records that were being written during the crash", () =>
    Effect.gen(function* () {
      const found = (yield* Effect.forEach(seeds(20), (seed) => crashes(seed))).flat() as Array<[number, number]>
      const survived = found.filter(([, count]) => count > 0)
      assert.isAbove(survived.length, 3)
      assert.isBelow(survived.length, found.length / 2)
    })
  )
})
