import { assert, layer } from "@effect/vitest"
import { Effect, Struct } from "effect"
import { options, resultOf, resultsOf } from "../../support/exports/vitest/userProject.ts"
import { root } from "../../support/sourceFiles.ts"

/** Each entry of `glomers/vitest` defines a test that runs `program`. */
const entries = {
  simulated: `it.simulated(name, program, { timeout })`,
  cluster: `it.cluster(name, echo, { size: 1, timeout }, () => program)`,
  simulate: `
    const node = Layer.merge(echo, Layer.effectDiscard(Effect.forkScoped(program)))
    it.simulate(name, node, { workload: "echo", nodeCount: 1, timeLimit: "1 day", timeout })`,
  runners: `it.runners(name, Layer.empty, { runners: 1, timeout }, () => program)`
}

/** The ways in which a program outlasts the time of its test. */
const delays = {
  "ticks for ever": `Effect.forever(Effect.sleep(1))`,
  "waits under withLive": `TestClock.withLive(Effect.andThen(Effect.promise(() => teardown.promise), visit))`,
  "cannot be interrupted": `Effect.promise(() => teardown.promise).pipe(TestClock.withLive, Effect.uninterruptible)`,
  "waits for a real timer": `Effect.promise(() => {
    const timer = setInterval(() => {}, 1000)
    return teardown.promise.then(() => clearInterval(timer))
  })`
}

const cases = Struct.keys(entries).flatMap((entry) => Struct.keys(delays).map((delay) => [entry, delay] as const))

const prelude = `
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { appendFileSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { afterAll, afterEach, describe } from "vitest"
import { layer as echo } from "${root}/src/challenges/1-echo/echo.ts"
import { it } from "${root}/workbench/exports/vitest.ts"
// Otherwise it.runners loads this module within the time of its first test.
import "${root}/workbench/exports/effect-cluster/Application.ts"

const timeout = 2000
afterAll(() => setTimeout(100))
`

const tests = cases.map(
  ([entry, delay]) => `
describe("a suite", () => {
  const name = "${entry} ${delay}"
  const teardown = Promise.withResolvers()
  let prefix = ""
  afterEach(() => {
    prefix = "not set up: "
    teardown.resolve()
  })
  const visit = Effect.sync(() => appendFileSync("runs", prefix + name + "\\n"))
  const program = visit.pipe(Effect.andThen(${delays[delay]}), Effect.andThen(visit))
  ${entries[entry]}
})`
)

const cleaningUp = `
for (const seed of [1, 2, 3]) it.simulated("cleans up " + seed, Effect.gen(function* () {
  yield* Effect.addFinalizer(() => Effect.sync(() => appendFileSync("runs", "cleans up " + seed + "\\n")))
  yield* Effect.addFinalizer(() => Effect.promise(async () => {}))
  yield* TestClock.withLive(Effect.never)
}), { timeout, seeds: [seed] })`

layer(resultsOf([prelude, cleaningUp, ...tests].join("\n"), "npx vitest run"), options)(
  "a test whose time runs out",
  (it) => {
    it.effect.each([1, 2, 3])("runs the finalizers that follow a finalizer with a promise: seed %i", (seed) =>
      Effect.map(resultOf(`cleans up ${seed}`), ({ runs }) => assert.strictEqual(runs, 1))
    )

    it.effect.each(cases)("names its seed, and does not run after its teardown: it.%s %s", ([entry, delay]) =>
      Effect.gen(function* () {
        const { errors, runs } = yield* resultOf(`${entry} ${delay}`)
        assert.strictEqual((yield* resultOf(`not set up: ${entry} ${delay}`)).runs, 0, "runs without the set-up")
        assert.isAbove(runs, 0)
        assert.match(errors.join(), /\nThe time ran out during seed 1\.\nTo run it again: .*GLOMERS_SEED=1 /)
      })
    )
  }
)

const ofSeeds = `
import { Effect } from "effect"
import { appendFileSync } from "node:fs"
import { layer as echo } from "${root}/src/challenges/1-echo/echo.ts"
import { it } from "${root}/workbench/exports/vitest.ts"

const count = (name) => appendFileSync("runs", name + "\\n")
for (const seeds of [0, [], NaN, 3]) {
  const name = "seeds: [" + seeds + "]"
  it.simulated(name, Effect.sync(() => count(name)), { seeds })
}
it.simulated.each(["a"])("calls %s", () => (count("calls a"), Effect.void), { seeds: 4 })
it.simulated.each(["a", "b"])("simulated %# %$ %s", () => Effect.void)
it.cluster.each(["a", "b"])("cluster %# %$ %s", echo, { size: 1 }, () => Effect.void)
it.simulate.each(["a", "b"])("simulate %# %$ %s", echo, () => ({ workload: "echo", timeLimit: "3 seconds" }))
`

layer(resultsOf(ofSeeds, "GLOMERS_SEED= npx vitest run"), options)("the seeds and cases of a test", (it) => {
  it.effect.each(["seeds: [0]", "seeds: []"])("skip a test that has no seeds: %s", (name) =>
    Effect.map(resultOf(name), ({ status }) => assert.strictEqual(status, "skipped"))
  )

  it.effect("fail a test whose number of seeds is NaN", () =>
    Effect.map(resultOf("seeds: [NaN]"), ({ errors }) =>
      assert.deepStrictEqual(errors, ["seeds is NaN, expected a number or a list of seeds"])
    )
  )

  it.effect("are not replaced by an empty GLOMERS_SEED", () =>
    Effect.map(resultOf("seeds: [3]"), ({ runs }) => assert.strictEqual(runs, 3))
  )

  it.effect("call the function of it.simulated.each for each seed", () =>
    Effect.map(resultOf("calls a"), ({ runs }) => assert.strictEqual(runs, 4))
  )

  it.effect.each(["simulated 1 2 b", "cluster 1 2 b", "simulate 1 2 b"])(
    "fill the number of a case into its name: %s",
    (name) => Effect.map(resultOf(name), ({ status }) => assert.strictEqual(status, "passed"))
  )
})
