/**
 * A setup file for Vitest, `setupFiles: ["glomers/fibers"]`, that repeats existing tests with random orders of fibers.
 *
 * It preempts the fibers on Effect's default scheduler, which `it.effect`, `it.live` and `Effect.runPromise` use. The
 * first run of a test is unchanged, and each of Vitest's `repeats`, 200 by default, is a seed. A test is not repeated
 * if it starts no such fiber, or once it has failed.
 */
import { Effect } from "effect"
import { clearInterval, setInterval } from "node:timers"
import { afterEach, beforeAll, beforeEach, type RunnerTask, type RunnerTestCase, TestRunner } from "vitest"
import * as FiberOrder from "../world/time/FiberOrder.ts"
import * as Seeds from "../world/time/Seeds.ts"
import * as DefaultScheduler from "./vitest/DefaultScheduler.ts"
import * as FailedTest from "./vitest/FailedTest.ts"
import * as Switches from "./vitest/Switches.ts"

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
    this.#task = task
    this.#count = FailedTest.seeds([]).length > 0 ? 1 : (task.repeats ?? defaultSeeds)
  }

  valueOf(): number {
    return this.startsFibers && this.#task.result?.state !== "fail" ? this.#count : 0
  }
}

/** Concurrent tests are exempt: they would share one order, which no seed could repeat. */
const repeat = (task: RunnerTask): void => {
  if (task.type === "suite") {
    task.tasks.forEach(repeat)
  } else if (!task.concurrent && !task.fails && task.repeats !== 0) {
    Object.assign(task, { repeats: new Repeats(task) })
  }
}

const repeatsOf = ({ repeats }: { readonly repeats?: unknown }): Repeats | undefined =>
  repeats instanceof Repeats ? repeats : undefined

/** The seed of a test's current run. The first run has none. */
const seedOf = ({ result }: RunnerTestCase): string | undefined =>
  result?.repeatCount ? FailedTest.seeds([result.repeatCount])[0] : undefined

const orderOf = (seed: string) => FiberOrder.make("random", (name) => Seeds.random(seed, name))

const register = (scheduler: DefaultScheduler.DefaultScheduler): void => {
  let began = { millis: 0, operations: 0 }

  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from this pattern.
  beforeAll(({}, file) => repeat(file))

  beforeEach(({ task }) => {
    if (repeatsOf(task) !== undefined) {
      const seed = seedOf(task)
      scheduler.order = seed === undefined ? undefined : Effect.runSync(orderOf(seed))
      began = { millis: realMillis(), operations: scheduler.operations }
    }
  })

  afterEach(async ({ task }) => {
    const [repeats, seed, millis] = [repeatsOf(task), seedOf(task), realMillis() - began.millis]
    if (repeats === undefined) {
      return
    }
    scheduler.order = undefined
    const error = task.result?.state === "fail" ? task.result.errors?.at(-1) : undefined
    if (seed === undefined) {
      repeats.startsFibers = scheduler.operations > began.operations
      repeats.usualMillis = millis
    } else if (error !== undefined) {
      const failure = task.context.signal.aborted ? "hangs" : "fails"
      const quietMillis = Math.max(minQuietMillis, 2 * repeats.usualMillis, failure === "hangs" ? 0 : 2 * millis)
      const failsAgain = Effect.flatMap(orderOf(seed), (order) =>
        // The finalizers of an aborted run must not take the turns of the next run.
        DefaultScheduler.untilIdle(scheduler).pipe(
          Effect.andThen(Effect.promise(() => runAgain(task, scheduler, order, quietMillis))),
          Effect.map((outcome) => outcome === failure)
        )
      )
      const switches = await Effect.runPromise(Switches.explain("random", failsAgain))
      const lines = [
        ...(failure === "hangs" && switches.length > 0 ? ["The test hangs in this order of fibers."] : []),
        ...switches,
        "If the test relies on the usual order of fibers, exempt it with the option { repeats: 0 }.",
        `To run it again: ${FailedTest.command(seed, { task })}`
      ]
      error.message += `\n\n${lines.join("\n")}`
    }
  }, FailedTest.usualTimeout())
}

/** Fake timers replace the globals, but not this function. */
const realMillis = performance.now.bind(performance)

const minQuietMillis = 25

/**
 * Runs the function of a test, without its hooks. A search cannot wait for Vitest's timeout in each run, so the test
 * counts as hanging once no fiber has run for `quietMillis`.
 */
const runAgain = async (
  task: RunnerTestCase,
  scheduler: DefaultScheduler.DefaultScheduler,
  order: FiberOrder.FiberOrder | undefined,
  quietMillis: number
): Promise<"passes" | "fails" | "hangs"> => {
  const { promise: quiet, resolve } = Promise.withResolvers<"hangs">()
  let operations = scheduler.operations
  const timer = setInterval(() => {
    if (operations === scheduler.operations) {
      resolve("hangs")
    }
    operations = scheduler.operations
  }, quietMillis)

  // After a timeout, the test's own signal is aborted.
  const { signal } = task.context
  const controller = new AbortController()
  Object.assign(task.context, { signal: controller.signal })
  const errors = task.result!.errors!
  const errorCount = errors.length
  scheduler.order = order
  const ended = (async () => TestRunner.getTestFn(task)())().then(
    // `expect.soft` adds an error instead of throwing it.
    () => (errors.length > errorCount ? "fails" : "passes"),
    () => "fails" as const
  )
  const outcome = await Promise.race([ended, quiet])
  scheduler.order = undefined
  clearInterval(timer)
  controller.abort()
  errors.length = errorCount
  Object.assign(task.context, { signal })
  return outcome
}

if (FiberOrder.fromEnvironment() !== "fifo") {
  register(Effect.runSync(DefaultScheduler.takeOver))
}
