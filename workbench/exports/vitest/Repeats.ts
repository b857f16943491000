/** Makes Vitest repeat the tests of a file, once for each seed. */
import type { RunnerTask, RunnerTestCase, TestContext } from "vitest"
import * as FailedTest from "./FailedTest.ts"

/** A race that one seed in 30 shows is missed in one test of a thousand. */
const defaultSeeds = 200

/**
 * The repeats of a test. Vitest reads `task.repeats` only once, before the first run, but compares it before each
 * repeat. That calls `valueOf`, so the repeats can end early.
 */
class Repeats {
  readonly #task: RunnerTestCase
  readonly #count: number
  startsFibers = false
  /** How long the unchanged run took, in milliseconds. */
  usualMillis = 0

  constructor(task: RunnerTestCase) {
    const { repeats = undecided } = task
    this.#task = task
    this.#count = FailedTest.seeds([]).length > 0 ? 1 : repeats === undecided ? defaultSeeds : repeats
  }

  valueOf(): number {
    return this.startsFibers && this.#task.result?.state !== "fail" ? this.#count : 0
  }
}

/** The repeats that {@link add} has given to a test. */
export const of = ({ repeats }: { readonly repeats?: unknown }): Repeats | undefined =>
  repeats instanceof Repeats ? repeats : undefined

/** Repeats collected tests. Concurrent tests are exempt: they would share one order, which no seed could repeat. */
export const add = (task: RunnerTask): void => {
  if (task.type === "suite") {
    task.tasks.forEach(add)
  } else if (!task.concurrent && !task.fails && task.repeats !== 0) {
    Object.assign(task, { repeats: new Repeats(task) })
    ignoreLayerCounter(task.context)
  }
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
