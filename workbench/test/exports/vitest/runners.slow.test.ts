import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Cause, Clock, Effect, Exit, FileSystem, type Layer, Number } from "effect"
import manifest from "effect/package.json" with { type: "json" }
import { Account, forgetful, repeating } from "../../../../examples/account.ts"
import { lostMessage, stuckWorkflow, twoSingletons } from "../../../../examples/effect.ts"
import * as FailedTest from "../../../exports/vitest/FailedTest.ts"
import * as runners from "../../../exports/vitest/runners.ts"
import type * as Application from "../../../exports/effect-cluster/Application.ts"

const context = { task: { name: "counts", file: { filepath: `${process.cwd()}/test/account.test.ts` } } }
const options = { runners: 2, timeLimit: "10 minutes", shardingConfig: { shardsPerGroup: 12 } } as const

type Program = (dataCentre: Application.DataCentre<2>) => Effect.Effect<unknown, unknown, any>

/** The message with which a test fails, or undefined if it succeeds. */
const failureOf = Effect.fnUntraced(function* <A, E>(
  application: Layer.Layer<A, E, Application.Platform>,
  program: Program,
  seed: string
) {
  const directory = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
  const exit = yield* runners
    .run(application, options, program, seed, context)
    .pipe(Effect.provideService(FailedTest.Directory, directory), Effect.exit)
  return Exit.isFailure(exit) ? (Cause.squash(exit.cause) as Error).message : undefined
}, Effect.provide(NodeServices.layer))

/** The first failure of some seeds. */
const firstFailure = Effect.fnUntraced(function* <A, E>(
  application: Layer.Layer<A, E, Application.Platform>,
  program: Program
) {
  for (let seed = 1; seed <= 10; seed++) {
    const message = yield* failureOf(application, program, `${seed}`)
    if (message !== undefined) {
      return message
    }
  }
  return ""
})

/** Makes deposits while runners crash, and returns all balances together. */
const total = ({ chaos, inputs }: Application.DataCentre<2>) =>
  Effect.gen(function* () {
    const account = yield* Account.client
    const deposits = inputs(30)
    const deposit = (n: number) => account(`a${n % 3}`).Deposit({ id: `${n}`, amount: 1 })
    yield* Effect.forkScoped(chaos({ seconds: 30, kinds: ["crash"] }))
    yield* Effect.forEach(deposits, (n) => Effect.delay(deposit(n), n * 1000), { concurrency: "unbounded" })
    const last = (name: string) => account(name).Deposit({ id: `${name} last`, amount: 0 })
    assert.strictEqual(Number.sumAll(yield* Effect.forEach(["a0", "a1", "a2"], last)), deposits.length)
  })

/** A clock with which searches never run out of time, however busy this machine is. */
const endless: Clock.Clock = Object.assign(Object.create(Clock.Clock.defaultValue()), {
  currentTimeMillis: Effect.succeed(0),
  sleep: () => Effect.never
})

/** Runs only the search for the smallest case, with no time to find the moment at which it went wrong. */
const onlySmallest = Effect.provideService(
  Clock.Clock,
  Object.assign(Object.create(endless), { sleep: () => Effect.void })
)

/** Shown if this version of Effect has no such fault. */
const mended =
  "Effect has mended this: remove it from examples/effect.ts, and from workbench/docs/effect-cluster.md if it is there"

describe("it.runners", () => {
  it.live("finds the message that Effect loses in a deploy, with one call and one stop", () =>
    Effect.gen(function* () {
      const message = yield* firstFailure(lostMessage.layer, lostMessage.program)
      assert.match(message, /^Smallest case: [\d.]+ stop n\d; inputs \d+$/m, mended)
      assert.match(
        message,
        /^The run went wrong between \S+ s and \S+ s\. Replays .* failed in the same way .* \d+ of \d+ times/m
      )
      const [, repeated] = /^To run it again: GLOMERS_SEED='([^']+)' npx vitest run test\/account/m.exec(message)!
      const again = (yield* failureOf(lostMessage.layer, lostMessage.program, repeated!))!
      assert.strictEqual(again.replace(/All of it: .*/, ""), message.replace(/All of it: .*/, ""))
    }).pipe(Effect.provideService(Clock.Clock, endless))
  )

  it.live.skipIf(manifest.version !== "4.1.0")(
    "finds the workflow that Effect 4.1.0 never ends after a partition",
    () =>
      Effect.map(firstFailure(stuckWorkflow.layer, stuckWorkflow.program), (message) =>
        assert.match(message, /^has not ended after 10m[^]*^Smallest case: [\d.]+ (cut|drop) /m)
      ).pipe(onlySmallest)
  )

  it.live("finds the singleton that Effect runs twice after a pause", () =>
    Effect.map(firstFailure(twoSingletons.layer, twoSingletons.program), (message) =>
      assert.match(message, /^ticks of a singleton[^]*^Smallest case: [\d.]+ pause n\d/m, mended)
    ).pipe(onlySmallest)
  )

  it.live("finds state that is only in memory", () =>
    Effect.map(firstFailure(forgetful, total), (message) =>
      assert.match(message, /^expected \d+ to equal \d+[^]*^Smallest case: [\d.]+ crash n\d/m)
    ).pipe(onlySmallest)
  )

  it.live("finds a handler that is not idempotent", () =>
    Effect.map(firstFailure(repeating, total), (message) =>
      assert.match(message, /^expected \d+ to equal \d+[^]*^Smallest case: [\d.]+ crash n\d/m)
    ).pipe(onlySmallest)
  )
})
