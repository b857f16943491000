/**
 * Lets the explanation of a failed test use Vitest's repeats as its runs. The explanation and Vitest take turns: the
 * explanation asks for a run, and Vitest waits after that run until the explanation asks again or ends.
 */
import { Cause, Effect } from "effect"
import type { RunnerTaskResult, RunnerTestCase } from "vitest"
import * as DefaultScheduler from "./DefaultScheduler.ts"
import * as FailedTest from "./FailedTest.ts"
import type { SearchRun } from "./SearchRun.ts"
import type * as Switches from "./Switches.ts"

type Runs = Pick<Switches.Test, "again" | "hookMillis">

export class Search {
  /** The latest run that Vitest has begun. */
  run: SearchRun | undefined
  readonly #task: RunnerTestCase
  readonly #original: { readonly result: RunnerTaskResult; readonly retry: RunnerTestCase["retry"] }
  /** The run that the explanation asks for next, or undefined once the explanation has ended. */
  #next = Promise.withResolvers<SearchRun | undefined>()
  #lines: ReadonlyArray<string> | undefined

  /** If a run has an obstacle, the test's error gets that obstacle and `fallback` instead of the lines of `explain`. */
  constructor(
    task: RunnerTestCase,
    makeRun: Effect.Effect<SearchRun>,
    explain: (runs: Runs) => Effect.Effect<ReadonlyArray<string>>,
    fallback: ReadonlyArray<string>
  ) {
    this.#task = task
    this.#original = { result: task.result!, retry: task.retry }
    const giveUpAtObstacle = Effect.suspend(() => (this.run?.obstacle === undefined ? Effect.void : Effect.interrupt))
    let hookMillis = 0
    const stop = (run: SearchRun): Effect.Effect<void> =>
      Effect.promise(() => run.stop().then(() => void (hookMillis += run.hookMillis)))
    const again: Runs["again"] = Effect.gen({ self: this }, function* () {
      yield* giveUpAtObstacle
      const run = yield* Effect.acquireRelease(makeRun, stop)
      this.#next.resolve(run)
      return yield* Effect.tap(
        Effect.promise(() => run.outcome),
        giveUpAtObstacle
      )
    })
    const end = (lines: ReadonlyArray<string>): void => {
      this.#lines = lines
      this.#next.resolve(undefined)
    }
    void DefaultScheduler.runOutside(
      Effect.matchCause(explain({ again, hookMillis: () => hookMillis }), {
        onSuccess: end,
        onFailure: (cause) => end([this.run?.obstacle ?? Cause.pretty(cause), ...fallback])
      })
    )
  }

  /** Gives the next run a result of its own. After the last run, restores the test's result and explains it. */
  runsAgain(): boolean {
    if (this.#lines === undefined) {
      const result: RunnerTaskResult = { ...this.#original.result, state: "run", errors: [], attempts: [] }
      Object.assign(this.#task, { result, retry: 0 })
      return true
    }
    Object.assign(this.#task, this.#original)
    if (this.#lines.length > 0) {
      FailedTest.append(this.#task, this.#lines)
    }
    return false
  }

  async around(runTest: () => Promise<void>): Promise<void> {
    const run = await this.#next.promise
    if (run !== undefined) {
      this.run = run
      this.#next = Promise.withResolvers()
      await run.around(runTest)
      await this.#next.promise
    }
  }
}
