/**
 * A setup file for Vitest, `setupFiles: ["glomers/fibers"]`, that repeats existing tests with random orders of fibers.
 *
 * It preempts the fibers on Effect's default scheduler, which `it.effect`, `it.live` and `Effect.runPromise` use. The
 * first run of a test is unchanged, and each of Vitest's `repeats`, 50 by default, is a seed.
 */
import { Context, Effect, Scheduler } from "effect"
import { beforeAll, beforeEach, type RunnerTask, TestRunner } from "vitest"
import * as FiberOrder from "../world/time/FiberOrder.ts"
import * as Seeds from "../world/time/Seeds.ts"
import * as FailedTest from "./vitest/FailedTest.ts"
import * as Switches from "./vitest/Switches.ts"

let order: FiberOrder.FiberOrder | undefined

const scheduler = Context.get(Context.empty(), Scheduler.Scheduler)
scheduler.shouldYield = (fiber) =>
  order?.shouldYield(fiber) === true || Scheduler.MixedScheduler.prototype.shouldYield(fiber)

/** Concurrent tests would share one order, which no seed could repeat. */
const isEligible = (task: RunnerTask): boolean =>
  task.type === "test" && !task.concurrent && !task.fails && FiberOrder.fromEnvironment() !== "fifo"

const repeat = (task: RunnerTask): void => {
  if (task.type === "suite") {
    task.tasks.forEach(repeat)
  } else if (isEligible(task) && task.repeats !== 0) {
    task.repeats = FailedTest.seeds([]).length > 0 ? 1 : (task.repeats ?? 50)
  }
}

// oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from this pattern.
beforeAll(({}, file) => repeat(file))

beforeEach(async ({ onTestFinished, task }) => {
  const { errors = [], repeatCount = 0 } = task.result ?? {}
  if (!isEligible(task) || repeatCount === 0 || errors.length > 0) {
    return
  }
  const seed = FailedTest.seeds([repeatCount])[0]!
  const draw = FiberOrder.make("random", (name) => Seeds.random(seed, name))
  const failsAgain = Effect.flatMap(draw, (next) =>
    Effect.isFailure(
      Effect.tryPromise(() => {
        order = next
        return Promise.resolve(TestRunner.getTestFn(task)()).finally(() => (order = undefined))
      })
    )
  )
  onTestFinished(async () => {
    order = undefined
    const error = task.result?.errors?.[0]
    if (error !== undefined) {
      const lines = await Effect.runPromise(Switches.explain("random", failsAgain))
      error.message += `\n\n${[...lines, `To run it again: ${FailedTest.command(seed, { task })}`].join("\n")}`
    }
  }, FailedTest.usualTimeout())
  order = await Effect.runPromise(draw)
})
