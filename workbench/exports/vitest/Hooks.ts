/** Adds hooks at positions that Vitest's own functions cannot reach. These hooks set up no fixtures. */
import { type RunnerTestCase, type RunnerTestSuite, type TestContext, TestRunner } from "vitest"

type Hook = (task: RunnerTestCase) => Promise<void> | undefined

/** Adds the outermost `aroundEach` hook of a file. */
export const aroundEverything = (
  file: RunnerTestSuite,
  hook: (task: RunnerTestCase, runTest: () => Promise<void>) => Promise<void>
): void => {
  TestRunner.getSuiteHooks(file).aroundEach.unshift((runTest, { task }) => hook(task, runTest))
}

/** Calls `hook` once all `beforeEach` hooks of a run have succeeded, even if Vitest runs them in parallel. */
export const afterSetUp = (file: RunnerTestSuite, hook: Hook): void => {
  for (const suite of suitesOf(file)) {
    const hooks = TestRunner.getSuiteHooks(suite)
    const others = hooks.beforeEach.map((own) => ({ own, results: new WeakMap<TestContext, unknown>() }))
    hooks.beforeEach = others.map(({ own, results }) => {
      const observed: typeof own = (context, parent) => results.set(context, own(context, parent)).get(context)
      // A property of the hook has the timeout of its clean-up.
      return Object.assign(observed, own)
    })
    hooks.beforeEach.push(async (context) => {
      const { task } = context
      const ended = await Promise.allSettled(others.map(({ results }) => results.get(context)))
      if ((task.suite ?? task.file) === suite && ended.every(({ status }) => status === "fulfilled")) {
        await hook(task)
      }
    })
  }
}

/** Makes all `afterEach` hooks wait for `hook`, in every `sequence.hooks`. So a run may call `hook` several times. */
export const beforeTeardown = (file: RunnerTestSuite, hook: Hook): void => {
  for (const hooks of suitesOf(file).map((suite) => TestRunner.getSuiteHooks(suite))) {
    hooks.afterEach = hooks.afterEach.map((own) => async (context: TestContext, suite: RunnerTestSuite) => {
      await hook(context.task)
      return own(context, suite)
    })
  }
}

const suitesOf = (suite: RunnerTestSuite): ReadonlyArray<RunnerTestSuite> => [
  suite,
  ...suite.tasks.flatMap((task) => (task.type === "suite" ? suitesOf(task) : []))
]
