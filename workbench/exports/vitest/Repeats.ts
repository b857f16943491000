/** Makes Vitest repeat a test, with its whole set-up and teardown. */
import type { RunnerTestCase, TestContext } from "vitest"
import * as FailedTest from "./FailedTest.ts"

/** A race that one seed in 30 shows is missed in one test of a thousand. */
const defaultSeeds = 200

/** The number of seeds of a collected test. Concurrent tests have none: no seed could repeat their shared order. */
export const seedsOf = ({ concurrent, fails, repeats = undecided }: RunnerTestCase): number => {
  if (concurrent || fails || repeats === 0) {
    return 0
  }
  return FailedTest.seeds([]).length > 0 ? 1 : repeats === undecided ? defaultSeeds : repeats
}

/**
 * Makes Vitest run a test until `runsAgain` returns false. Vitest reads `task.repeats` only once, but compares it after
 * each run with its teardown and its retries. That comparison calls `valueOf`.
 */
export const control = (task: RunnerTestCase, runsAgain: () => boolean): void => {
  // A function that is inherited does not keep Vitest from cloning the task.
  const repeats: unknown = Object.create({ valueOf: (): number => (runsAgain() ? Infinity : 0) })
  Object.assign(task, { repeats })
  ignoreLayerCounter(task.context)
}

/**
 * Must be called before the tests are collected. A `layer` block without a name closes its layer after one run of each
 * test, unless a test has repeats when it is collected. The layer then stays open until the end of its suite.
 */
export const announce = (): void => {
  const config = FailedTest.workerConfig()
  if (config !== undefined) {
    config.repeats ??= undecided
  }
}

/** The default for `repeats`. It is above zero, but too small for Vitest to repeat a test that is exempt. */
const undecided = 0.5

/** Version 4.0 of `@effect/vitest` ignores repeats. It counts the runs of a block in a callback of `onTestFinished`. */
const ignoreLayerCounter = (context: TestContext): void => {
  const { onTestFinished } = context
  const filtered: typeof onTestFinished = (callback, timeout) =>
    /remaining--[^]*closeScope\(\)/.test(String(callback)) ? undefined : onTestFinished(callback, timeout)
  Object.assign(context, { onTestFinished: filtered })
}
