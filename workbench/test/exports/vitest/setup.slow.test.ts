import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer } from "effect"
import { root } from "../../support/sourceFiles.ts"
import { ending } from "../../support/Sources.ts"
import { promised } from "../../support/exports/vitest/idioms.ts"
import { correct, racy } from "../../support/exports/vitest/races.ts"

/** A user's tests. Each appends its name to the file `runs` whenever Vitest runs its hooks. */
const tests = `
import { assert, beforeEach, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Ref, Schedule } from "effect"
import { TestClock } from "effect/testing"
import { appendFileSync } from "node:fs"
import { withdraw, withdrawAtomically } from "${root}/examples/wallet.ts"
import { simulated } from "${root}/workbench/exports/vitest/simulated.ts"
import { promised } from "${import.meta.dirname}/../../support/exports/vitest/idioms.ts"
import { correct, racy } from "${import.meta.dirname}/../../support/exports/vitest/races.ts"

beforeEach(({ task }) => appendFileSync("runs", task.name + "\\n"))

const twice = Effect.fnUntraced(function* (take) {
  const wallet = yield* Ref.make(100)
  yield* Effect.all([take(wallet, 70), take(wallet, 70)], { concurrency: 2 })
  assert.strictEqual(yield* Ref.get(wallet), 30)
})

it.effect("effect", () => twice(withdraw))
it("promise", () => Effect.runPromise(twice(withdraw)))
it.effect("exempt", () => twice(withdraw), { repeats: 0 })
it.effect("atomic", () => twice(withdrawAtomically))
it.effect("thrice", () => twice(withdrawAtomically), { repeats: 3 })

for (const [name, test] of Object.entries({ ...racy, ...correct })) {
  it.effect(name, () => test)
}
it("hangs without a signal", () => Effect.runPromise(racy["mailbox wakes"]))
for (const [name, [program, result]] of Object.entries(promised)) {
  it.live(name, () => Effect.map(program, (value) => assert.deepStrictEqual(value, result)))
}

it.effect("timeout", () => Effect.gen(function* () {
  const fiber = yield* Effect.forkChild(Effect.sleep("5 minutes").pipe(Effect.timeoutOption("1 minute")))
  yield* TestClock.adjust("1 minute")
  assert.strictEqual((yield* Fiber.join(fiber))._tag, "None")
}))
it.effect("schedule", () => Effect.gen(function* () {
  const count = yield* Ref.make(0)
  yield* Effect.forkChild(Ref.update(count, (n) => n + 1).pipe(Effect.repeat(Schedule.spaced("1 second"))))
  yield* TestClock.adjust("3 seconds")
  assert.strictEqual(yield* Ref.get(count), 4)
}))
it.effect("woken by the clock", () => Effect.gen(function* () {
  const fiber = yield* Effect.forkChild(Effect.delay(twice(withdraw), 1000))
  yield* TestClock.adjust("1 second")
  yield* Fiber.join(fiber)
}))

it.effect("always hangs", () => Effect.gen(function* () {
  const bell = yield* Deferred.make()
  yield* Deferred.await(bell)
}), 300)
for (const [name, value] of Object.entries({ object: { code: 7 }, array: [], frozen: Object.freeze(new Error("no")) })) {
  it.effect("fails with: " + name, () => Effect.catchDefect(twice(withdraw), () => Effect.fail(value)))
}

simulated("ticks for ever", Effect.gen(function* () {
  yield* Effect.forkChild(Effect.forever(Effect.sleep(1)))
  yield* Effect.never
}), { timeout: 300 })
simulated("yields for ever", Effect.gen(function* () {
  yield* Effect.forever(Effect.yieldNow)
}), { timeout: 300 })

let ids = 0
it("no fiber", () => assert.strictEqual(++ids, 1))
it("runSync", () => assert.strictEqual(Effect.runSync(Effect.flatMap(Ref.make(1), Ref.get)), 1))
it.effect("always fails", () => Effect.die(new Error("wrong")))
`

interface Result {
  readonly status: string
  readonly errors: ReadonlyArray<string>
  readonly runs: number
}

/** Runs these tests with the setup file, and returns their results by name. */
const vitest = Effect.fnUntraced(function* (env: Record<string, string>, ...args: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  const config = {
    test: { setupFiles: [`${root}/workbench/exports/fibers.ts`], reporters: ["default", "./reporter.mjs"] },
    cacheDir: `${folder}/cache`
  }
  yield* fileSystem.symlink(`${root}/node_modules`, `${folder}/node_modules`)
  yield* fileSystem.writeFileString(`${folder}/vitest.config.mjs`, `export default ${JSON.stringify(config)}`)
  yield* fileSystem.writeFileString(`${folder}/reporter.mjs`, reporter)
  yield* fileSystem.writeFileString(`${folder}/user.test.ts`, tests)
  const { output } = yield* ending(env, folder, "node_modules/.bin/vitest", "run", ...args)
  assert.notInclude(output, "Unhandled")
  const runs = (yield* fileSystem.readFileString(`${folder}/runs`)).split("\n")
  const results: Record<string, Omit<Result, "runs">> = JSON.parse(
    yield* fileSystem.readFileString(`${folder}/results`)
  )
  return (name: string): Result => ({ ...results[name]!, runs: runs.filter((each) => each === name).length })
}, Effect.scoped)

const reporter = `
import { writeFileSync } from "node:fs"

export default class {
  results = {}
  onTestCaseResult(test) {
    const { errors = [], state } = test.result()
    this.results[test.name] = { status: state, errors: errors.map(({ message }) => message) }
    writeFileSync("results", JSON.stringify(this.results))
  }
}
`

class Results extends Context.Service<Results, (name: string) => Result>()("Results") {}

const services = Layer.provideMerge(Layer.effect(Results, vitest({})), NodeServices.layer)
const resultOf = (name: string) => Effect.map(Results, (results) => results(name))

const inWallet = /fails with 1\.\nA fiber yields in withdraw:\n +after .*wallet\.ts:6 .*\n +before .*wallet\.ts:8 /

layer(services, { excludeTestServices: true, timeout: "10 minutes" })("the setup file glomers/fibers", (it) => {
  it.effect.each(["effect", "promise", "woken by the clock"])("names the lines of the wallet's race: %s", (name) =>
    Effect.map(resultOf(name), ({ errors }) => assert.match(errors.join(), inWallet))
  )

  it.effect("names a seed that repeats a failure", () =>
    Effect.gen(function* () {
      const { errors } = yield* resultOf("effect")
      const [, seed] = /GLOMERS_SEED=(\d+) .* -t 'effect'/.exec(errors.join())!
      const again = yield* vitest({ GLOMERS_SEED: seed! }, "-t", "^effect")
      assert.deepStrictEqual(again("effect"), { status: "failed", errors, runs: 2 })
    })
  )

  it.effect.each(Object.keys(racy))("finds the race with its default seeds, and reports it once: %s", (name) =>
    Effect.map(resultOf(name), ({ errors }) => {
      assert.lengthOf(errors, 1)
      assert.match(errors[0]!, /and fails with 1\.\nA fiber yields[^]*\nTo run it again: /)
      assert.notInclude(errors[0]!, "repeats")
    })
  )

  it.effect.each(["mailbox wakes", "hangs without a signal"])("names the switch that leads to a hang: %s", (name) =>
    Effect.map(resultOf(name), ({ errors }) =>
      assert.match(
        errors.join(),
        /timed out[^]*The test hangs[^]*after .*Ref\.get\(items\).*\n +before .*Ref\.set\(waiter/
      )
    )
  )

  it.effect.each([
    ["mailbox wakes", /\nA fiber waits:\n +in .*Deferred\.await\(wake\)[^]*\nThe test waits:\n +in .*Effect\.all/],
    ["always hangs", /\nThe test waits:\n +in .*Deferred\.await\(bell\)$/],
    [
      "ticks for ever",
      /during seed 1\.\n[^]*\nThe test waits:\n +in .*Effect\.never\nTo run it again: GLOMERS_SEED=1 /
    ],
    ["yields for ever", /\nThe test waits:\n +in .*Effect\.yieldNow\)\nTo run it again: GLOMERS_SEED=1 /]
  ] as const)("says where the fibers wait if Vitest's time runs out: %s", ([name, expected]) =>
    Effect.map(resultOf(name), ({ errors }) => assert.match(errors.join(), expected))
  )

  it.effect.each(["object", "array", "frozen"])("explains a failure with any value: %s", (name) =>
    Effect.map(resultOf(`fails with: ${name}`), ({ errors }) => {
      assert.match(errors.join(), inWallet)
      assert.notMatch(errors.join(), /^undefined/)
    })
  )

  it.effect.each(["atomic", "timeout", "schedule", ...Object.keys({ ...correct, ...promised })])(
    "passes a correct test with every seed: %s",
    (name) =>
      Effect.map(resultOf(name), (result) =>
        assert.deepStrictEqual(result, { status: "passed", errors: [], runs: 201 })
      )
  )

  it.effect("takes the number of seeds from `repeats`", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* resultOf("exempt"), { status: "passed", errors: [], runs: 1 })
      assert.deepStrictEqual(yield* resultOf("thrice"), { status: "passed", errors: [], runs: 4 })
    })
  )

  it.effect.each(["no fiber", "runSync"])("runs a test once if it has no fiber to preempt: %s", (name) =>
    Effect.map(resultOf(name), (result) => assert.deepStrictEqual(result, { status: "passed", errors: [], runs: 1 }))
  )

  it.effect("runs a test once if it fails in Effect's own order", () =>
    Effect.map(resultOf("always fails"), (result) =>
      assert.deepStrictEqual(result, { status: "failed", errors: ["wrong"], runs: 1 })
    )
  )
})
