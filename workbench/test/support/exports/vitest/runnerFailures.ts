/** Runs tests of `it.runners` that are meant to fail, and returns their messages. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Clock, Effect, Exit, FileSystem, type Layer } from "effect"
import type * as Application from "../../../../exports/effect-cluster/Application.ts"
import * as FailedTest from "../../../../exports/vitest/FailedTest.ts"
import * as runners from "../../../../exports/vitest/runners.ts"

const context = { task: { name: "counts", file: { filepath: `${process.cwd()}/test/account.test.ts` } } }
const options = { runners: 2, timeLimit: "10 minutes", shardingConfig: { shardsPerGroup: 12 } } as const

type Program = (dataCentre: Application.DataCentre<2>) => Effect.Effect<unknown, unknown, any>

/** The message with which a test fails, or undefined if it succeeds. */
export const failureOf = Effect.fnUntraced(function* <A, E>(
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
export const firstFailure = Effect.fnUntraced(function* <A, E>(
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

/** A clock with which searches never run out of time, however busy this machine is. */
export const endless: Clock.Clock = Object.assign(Object.create(Clock.Clock.defaultValue()), {
  currentTimeMillis: Effect.succeed(0),
  sleep: () => Effect.never
})

/** Runs only the search for the smallest case, with no time to find the moment at which it went wrong. */
export const onlySmallest = Effect.provideService(
  Clock.Clock,
  Object.assign(Object.create(endless), { sleep: () => Effect.void })
)
