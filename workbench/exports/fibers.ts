/**
 * A setup file for Vitest, `setupFiles: ["glomers/fibers"]`, that repeats existing tests with random orders of fibers.
 *
 * It preempts the fibers on Effect's default scheduler, which `it.effect`, `it.live` and `Effect.runPromise` use. The
 * first run of a test is unchanged, and each of Vitest's `repeats`, 200 by default, is a seed. A test is not repeated
 * if it starts no such fiber. Once a seed has failed, further repeats search for the cause. Only Vitest calls a test,
 * so every run has its own set-up and teardown.
 */
import { Effect } from "effect"
import { afterEach, beforeAll, type RunnerTask } from "vitest"
import * as FiberOrder from "../world/time/FiberOrder.ts"
import * as DefaultScheduler from "./vitest/DefaultScheduler.ts"
import * as Hooks from "./vitest/Hooks.ts"
import { RepeatedTest } from "./vitest/RepeatedTest.ts"
import * as Repeats from "./vitest/Repeats.ts"

const register = (scheduler: DefaultScheduler.DefaultScheduler): void => {
  const tests = new WeakMap<RunnerTask, RepeatedTest>()

  const add = (task: RunnerTask): void => {
    if (task.type === "suite") {
      task.tasks.forEach(add)
    } else if (Repeats.seedsOf(task) > 0) {
      const test = new RepeatedTest(task, Repeats.seedsOf(task), scheduler)
      tests.set(task, test)
      Repeats.control(task, () => test.runsAgain())
    }
  }

  Repeats.announce()
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from this pattern.
  beforeAll(({}, file) => {
    add(file)
    Hooks.aroundEverything(file, (task, runTest) => tests.get(task)?.around(runTest) ?? runTest())
    Hooks.afterSetUp(file, (task) => tests.get(task)?.beginOrder())
    Hooks.beforeTeardown(file, (task) => tests.get(task)?.beforeTeardown())
  })
  afterEach(({ task }) => tests.get(task)?.endOrder())
}

if (FiberOrder.fromEnvironment() !== "fifo") {
  register(Effect.runSync(DefaultScheduler.takeOver))
}
