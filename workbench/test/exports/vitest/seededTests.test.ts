import { Cause, Clock, Duration, Effect, Exit, Fiber, Layer, Random } from "effect"
import { Broadcast } from "glomers/protocol"
import { assert, describe, it } from "glomers/vitest"
import { expect } from "vitest"
import { layer } from "../../../../examples/gossip.ts"
import { run } from "../../../exports/vitest/simulated.ts"

const context = { task: { name: "waits", file: { filepath: `${process.cwd()}/test/wait.test.ts` } } }

describe("it.simulated", () => {
  it.simulated(
    "lets a program sleep without real time passing or a manual clock adjustment",
    Effect.gen(function* () {
      const ticks = yield* Effect.forkScoped(Effect.forever(Effect.sleep("1 hour")))
      const [waited] = yield* Effect.timed(
        Effect.all([Effect.sleep("1 day"), Effect.sleep("30 days")], { concurrency: 2 })
      )
      yield* Fiber.interrupt(ticks)
      assert.strictEqual(Duration.toDays(waited), 30)
    }),
    { seeds: 3 }
  )

  it.live("draws the same numbers with the same seed, and different numbers with another seed", () =>
    Effect.gen(function* () {
      const [one, again, other] = yield* Effect.forEach(["1", "1", "2"], (seed) => run(Random.next, seed, context))
      assert.strictEqual(one, again)
      assert.notStrictEqual(one, other)
    })
  )

  it.live("fails with the program's error, and says how to repeat its seed", () =>
    Effect.gen(function* () {
      const late = Effect.andThen(Effect.sleep("1 day"), Effect.die(new Error("too late")))
      const exit = yield* Effect.exit(run(late, "7", context))
      assert.isTrue(Exit.isFailure(exit))
      assert.match(
        Exit.isFailure(exit) ? String(Cause.squash(exit.cause)) : "",
        /^Error: too late\n\nTo run it again: GLOMERS_SEED=7 npx vitest run test\/wait\.test\.ts -t 'waits'$/
      )
    })
  )
})

describe("tests with seeds", () => {
  const broken = Layer.effectDiscard(Effect.die(new Error("must not run")))

  it.simulate.skip("can be skipped", broken, { workload: "broadcast" })
  it.cluster.skip("can be skipped", broken, { size: 1 }, () => Effect.void)
  it.simulated.skip("can be skipped", Effect.die("must not run"))

  it.simulate.each(["partition", "loss"] as const)("take cases: %s", layer, (fault) => ({
    workload: "broadcast",
    timeLimit: "5 seconds",
    nemesis: [fault]
  }))

  it.cluster.each([7, 8])("take cases: %i", layer, { size: 2 }, ({ nodes: [one, two] }, message) =>
    Effect.gen(function* () {
      yield* one.call(Broadcast.broadcast, { message })
      yield* Effect.sleep("1 second")
      assert.deepStrictEqual(yield* two.call(Broadcast.read, {}), { messages: [message] })
    })
  )

  it.simulated.each([1])("keep an escaped placeholder in their name: %%#", () =>
    Effect.sync(() => assert.match(expect.getState().currentTestName!, /#$/))
  )

  it.simulated.each([1, 2])("take cases: %i", (millis) =>
    Effect.gen(function* () {
      const before = yield* Clock.currentTimeMillis
      yield* Effect.sleep(millis)
      assert.strictEqual(yield* Clock.currentTimeMillis, before + millis)
    })
  )
})
