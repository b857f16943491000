/**
 * A setup file for Vitest, `setupFiles: ["glomers/fibers"]`, that repeats existing tests with random orders of fibers.
 *
 * It preempts the fibers on Effect's default scheduler, which `it.effect`, `it.live` and `Effect.runPromise` use. The
 * first run of a test is unchanged, and each of Vitest's `repeats`, 200 by default, is a seed. A test is not repeated
 * if it starts no such fiber, or once it has failed.
 */
import { Effect, Scheduler } from "effect"
import { clearImmediate, clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } from "node:timers"
import { afterEach, beforeAll, type RunnerTestCase, type RunnerTestSuite, TestRunner } from "vitest"
import * as FiberOrder from "../world/time/FiberOrder.ts"
import * as Seeds from "../world/time/Seeds.ts"
import { configFlags } from "./vitest/configFlags.ts"
import * as DefaultScheduler from "./vitest/DefaultScheduler.ts"
import * as FailedTest from "./vitest/FailedTest.ts"
import { realMillis } from "./vitest/RealWork.ts"
import * as Repeats from "./vitest/Repeats.ts"
import * as Switches from "./vitest/Switches.ts"

/** The seed of a test's current run. The first run has none. */
const seedOf = ({ result }: RunnerTestCase): string | undefined =>
  result?.repeatCount ? FailedTest.seeds([result.repeatCount])[0] : undefined

const orderOf = (seed: string) => FiberOrder.make("random", (name) => Seeds.random(seed, name))

const register = (scheduler: DefaultScheduler.DefaultScheduler): void => {
  let began = { millis: 0, operations: 0 }

  const begin = async (task: RunnerTestCase) => {
    const seed = seedOf(task)
    if (seed !== undefined) {
      // The fibers of a shared layer may still be busy with the previous run, and would take turns of this seed.
      await Effect.runPromise(DefaultScheduler.untilIdle(scheduler), { scheduler: withRealTimers })
    }
    scheduler.order = seed === undefined ? undefined : Effect.runSync(orderOf(seed))
    began = { millis: realMillis(), operations: scheduler.operations }
  }

  Repeats.announce()
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from this pattern.
  beforeAll(({}, file) => {
    Repeats.add(file)
    afterOtherHooks(file, (task) => (Repeats.of(task) === undefined ? undefined : begin(task)))
  })

  afterEach(async ({ task }) => {
    const [repeats, seed, millis] = [Repeats.of(task), seedOf(task), realMillis() - began.millis]
    if (repeats === undefined) {
      return
    }
    scheduler.order = undefined
    if (seed === undefined) {
      repeats.startsFibers = scheduler.operations > began.operations
      repeats.usualMillis = millis
    }
    const hangs = task.context.signal.aborted
    if (task.result?.state !== "fail" || !repeats.startsFibers || (seed === undefined && !hangs)) {
      return
    }
    const usualMillis = seed === undefined ? maxQuietMillis / 2 : repeats.usualMillis
    const quietMillis = Math.max(minQuietMillis, 2 * usualMillis, hangs ? 0 : 2 * millis)
    const again = Effect.gen(function* () {
      const order = seed === undefined ? undefined : yield* orderOf(seed)
      // The finalizers of an aborted run must not take the turns of the next run.
      yield* DefaultScheduler.untilIdle(scheduler)
      const signal = yield* Effect.abortSignal
      return yield* Effect.promise(() => runAgain(task, scheduler, order, quietMillis, signal))
    })
    if (seed === undefined) {
      const found = await Effect.runPromise(Switches.whereItHangs({ again, isAlone: true }))
      if (found.length > 0) {
        FailedTest.append(task, ["The test was run again, until its fibers stood still or its time ran out.", ...found])
      }
      return
    }
    const failure = hangs ? FailedTest.hang : "fails"
    const found = await Effect.runPromise(
      Switches.explain({ mode: "random", failure, again, isAlone: true, hasPassed: true, namesTimeouts: true })
    )
    const isRepeated = !found.includes(Switches.outlivingState)
    FailedTest.append(task, [
      ...(hangs && isRepeated && found.length > 0 ? ["The test hangs in this order of fibers."] : []),
      ...found,
      `To run it again: ${FailedTest.command(seed, { task }, configFlags())}`,
      ...(isRepeated ? [ifItPasses] : [])
    ])
  }, FailedTest.usualTimeout())
}

/** Adds each test's last `beforeEach` hook. The search runs no hooks, so their fibers must take no turns of a seed. */
const afterOtherHooks = (suite: RunnerTestSuite, hook: (task: RunnerTestCase) => Promise<void> | undefined): void => {
  TestRunner.getSuiteHooks(suite).beforeEach.push(({ task }) =>
    (task.suite ?? task.file) === suite ? hook(task) : undefined
  )
  suite.tasks.forEach((task) => task.type === "suite" && afterOtherHooks(task, hook))
}

/** The search runs in this process, so it cannot see whether a failure depends on the runs before it. */
const ifItPasses = "If that passes, it lacks this run's configuration, or state that earlier runs have left in a layer."

/** A test may have replaced the global timers, which Effect's own scheduler uses. */
const withRealTimers = new Scheduler.MixedScheduler("async", (task) => {
  const immediate = setImmediate(task)
  return () => clearImmediate(immediate)
})

const minQuietMillis = 25

/** For a test that hangs in its unchanged run, whose usual duration is unknown. */
const maxQuietMillis = 1000

/**
 * Runs the function of a test, without its hooks. A search cannot wait for Vitest's timeout in each run, so the test
 * counts as hanging once no fiber has run for `quietMillis`, or just before that timeout.
 * Returns the name of its failure.
 */
const runAgain = async (
  task: RunnerTestCase,
  scheduler: DefaultScheduler.DefaultScheduler,
  order: FiberOrder.FiberOrder | undefined,
  quietMillis: number,
  signal: AbortSignal
): Promise<string | undefined> => {
  const { promise: quiet, resolve } = Promise.withResolvers<string>()
  // Vitest's own timeout would make the hang look like another failure.
  const deadline =
    task.timeout > 0 ? setTimeout(resolve, Math.min(0.8 * task.timeout, 2 ** 30), FailedTest.hang) : undefined
  let operations = scheduler.operations
  const timer = setInterval(() => {
    if (operations === scheduler.operations) {
      resolve(FailedTest.hang)
    }
    operations = scheduler.operations
  }, quietMillis)

  // After a timeout, the test's own signal is aborted.
  const { signal: own } = task.context
  Object.assign(task.context, { signal })
  const errors = (task.result!.errors ??= [])
  const errorCount = errors.length
  scheduler.order = order
  const ended = (async () => TestRunner.getTestFn(task)())().then(
    // `expect.soft` adds an error instead of throwing it.
    () => (errors.length > errorCount ? "fails" : undefined),
    () => "fails"
  )
  const outcome = await Promise.race([ended, quiet])
  scheduler.order = undefined
  clearInterval(timer)
  clearTimeout(deadline)
  errors.length = errorCount
  Object.assign(task.context, { signal: own })
  return outcome
}

if (FiberOrder.fromEnvironment() !== "fifo") {
  register(Effect.runSync(DefaultScheduler.takeOver))
}
