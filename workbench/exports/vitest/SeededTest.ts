/**
 * Defines tests that run with one seed after another, and their variants: `.skip`, `.only` and `.each`, like those of
 * `it.effect`.
 */
import { Effect, Option } from "effect"
import { it as vitest, type TestContext } from "vitest"
import type * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as FailedTest from "./FailedTest.ts"
import * as RealWork from "./RealWork.ts"
import * as Switches from "./Switches.ts"

export interface Options {
  /** The number of seeds to run, from 1 on, or the seeds themselves. One by default. */
  readonly seeds?: number | ReadonlyArray<number | string>
  /** Whether the seed decides the order of fibers. Overrides `GLOMERS_FIBERS`, and the default of the test. */
  readonly fibers?: FiberOrder.Mode
  /**
   * The real time that all seeds together may take, in milliseconds. Vitest's `testTimeout` by default, or a minute if
   * that is not set.
   */
  readonly timeout?: number
}

/** Vitest's `it`, or a variant of it. */
export type It = (
  name: string,
  options: { readonly timeout: number; readonly repeats: number },
  test: (context: TestContext) => Promise<void>
) => void

/**
 * Defines a test that runs `run` with each seed. `afterTimeout` explains the seed during which the time ran out, unless
 * that seed was waiting in real time.
 */
export const define = <E>(
  it: It,
  name: string,
  { seeds = 1, timeout = FailedTest.usualTimeout() }: Options,
  run: (seed: string, context: TestContext) => Effect.Effect<unknown, E>,
  afterTimeout: (seed: string) => Effect.Effect<ReadonlyArray<string>> = () => Effect.succeed([])
): void =>
  // Repeating a test would only repeat its seeds.
  it(name, { timeout, repeats: 0 }, (context) => {
    let current = ""
    let waiting: RealWork.Waiting | undefined
    context.onTestFailed(async ({ task }) => {
      if (context.signal.aborted) {
        const explain = waiting === undefined ? afterTimeout(current) : whereItWaits(waiting)
        const found = await Effect.runPromise(Effect.timeoutOption(explain, afterTimeoutMillis))
        FailedTest.append(task, [
          `The time ran out during seed ${current}.`,
          ...Option.getOrElse(found, () => []),
          `To run it again: ${FailedTest.command(current, context)}`
        ])
      }
    }, 0)
    return Effect.runPromise(
      Effect.forEach(FailedTest.seeds(seeds), (seed) => run((current = seed), context), { discard: true }).pipe(
        Effect.provideService(RealWork.OnWaiting, (interrupted) => void (waiting = interrupted))
      ),
      { signal: context.signal }
    )
  })

const afterTimeoutMillis = 15_000

const whereItWaits = ({ again, millis }: RealWork.Waiting): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(Switches.whereItHangs({ again: FailedTest.outcomeOfRun(again) }), (lines) => [
    "The simulation was waiting in real time, for I/O or under TestClock.withLive.",
    ...(lines.length === 0 ? [] : [`A second run with this seed was stopped after ${(millis / 1000).toFixed(1)} s.`]),
    ...lines
  ])

/** The function that defines a test, with `.skip` and `.only`. */
export const withVariants = <Define extends object>(of: (it: It) => Define) =>
  Object.assign(of(vitest), { skip: of(vitest.skip), only: of(vitest.only) })

/** Defines a test for each case. Placeholders in its name, such as `%s`, stand for the case. */
export const forEach = <Case>(cases: ReadonlyArray<Case>, test: (it: It, value: Case) => void): void =>
  cases.forEach((value) =>
    test((name, options, run) => vitest.for([value])(name, options, (_, context) => run(context)), value)
  )
