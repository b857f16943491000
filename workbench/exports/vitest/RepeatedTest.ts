/** The runs of one test under `glomers/fibers`: the unchanged run, the seeds, and the search after a failure. */
import { Effect } from "effect"
import type { RunnerTestCase } from "vitest"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import { configFlags } from "./configFlags.ts"
import * as DefaultScheduler from "./DefaultScheduler.ts"
import * as FailedTest from "./FailedTest.ts"
import { realMillis } from "./RealWork.ts"
import { Search } from "./Search.ts"
import { SearchRun } from "./SearchRun.ts"
import * as Switches from "./Switches.ts"

export class RepeatedTest {
  readonly #task: RunnerTestCase
  readonly #seeds: number
  readonly #scheduler: DefaultScheduler.DefaultScheduler
  /** The number of the current seed, or 0 in the unchanged run. */
  #index = 0
  #hasRunEnded = false
  #began: { readonly millis: number; readonly operations: number } | undefined
  #unchanged = { millis: 0, startsFibers: false }
  #lastMillis = 0
  #search: Search | undefined

  constructor(task: RunnerTestCase, seeds: number, scheduler: DefaultScheduler.DefaultScheduler) {
    this.#task = task
    this.#seeds = seeds
    this.#scheduler = scheduler
  }

  /** If a run has just ended, prepares the next run. Returns whether Vitest must make that run. */
  runsAgain(): boolean {
    if (!this.#hasRunEnded || !this.#unchanged.startsFibers) {
      return false
    }
    this.#hasRunEnded = false
    if (this.#search === undefined && this.#task.result?.state !== "fail") {
      return ++this.#index <= this.#seeds
    }
    this.#search ??= this.#searchForCause()
    return this.#search?.runsAgain() ?? false
  }

  /** Surrounds a run with its set-up and its teardown. */
  async around(runTest: () => Promise<void>): Promise<void> {
    const run = (): Promise<void> => runTest().finally(() => this.endOrder())
    this.#hasRunEnded = false
    try {
      await (this.#search?.around(run) ?? run())
    } finally {
      this.#hasRunEnded = true
    }
  }

  async beginOrder(): Promise<void> {
    const [scheduler, seed, run] = [this.#scheduler, this.#seed(), this.#search?.run]
    if (seed !== undefined || run !== undefined) {
      // The fibers of a hook or of a shared layer may still be busy, and would take turns of this order.
      await DefaultScheduler.runOutside(DefaultScheduler.untilIdle(scheduler))
    }
    scheduler.order = run === undefined ? Effect.runSync(orderOf(seed)) : run.order
    this.#began = { millis: realMillis(), operations: scheduler.operations }
    run?.begin()
  }

  beforeTeardown(): Promise<void> | undefined {
    return this.#search?.run?.beforeTeardown()
  }

  endOrder(): void {
    if (this.#began === undefined) {
      return
    }
    this.#scheduler.order = undefined
    this.#lastMillis = realMillis() - this.#began.millis
    if (this.#index === 0 && this.#search === undefined) {
      this.#unchanged = { millis: this.#lastMillis, startsFibers: this.#scheduler.operations > this.#began.operations }
    }
    this.#began = undefined
  }

  #seed(): string | undefined {
    return this.#index === 0 ? undefined : FailedTest.seeds([this.#index])[0]
  }

  /** A failure of the unchanged run needs no explanation, unless it is a hang. */
  #searchForCause(): Search | undefined {
    const [task, seed, hangs] = [this.#task, this.#seed(), this.#task.context.signal.aborted]
    const quietMillis =
      seed === undefined
        ? maxQuietMillis
        : Math.max(minQuietMillis, 2 * this.#unchanged.millis, hangs ? 0 : 2 * this.#lastMillis)
    const makeRun = Effect.map(orderOf(seed), (order) => new SearchRun(task, this.#scheduler, order, quietMillis))
    const isAlone = (): boolean => this.#began !== undefined
    if (seed === undefined) {
      return hangs ? new Search(task, makeRun, ({ again }) => explainHang({ again, isAlone }), []) : undefined
    }
    const command = `To run it again: ${FailedTest.command(seed, { task }, configFlags())}`
    return new Search(task, makeRun, (runs) => explainSeed({ ...runs, isAlone }, hangs, command), [command])
  }
}

const minQuietMillis = 25

/** For a test that hangs in its unchanged run, whose usual duration is unknown. */
const maxQuietMillis = 1000

const orderOf = (seed: string | undefined): Effect.Effect<FiberOrder.FiberOrder | undefined> =>
  seed === undefined ? Effect.undefined : FiberOrder.make("random", (name) => Seeds.random(seed, name))

type Test = Pick<Switches.Test, "again" | "hookMillis" | "isAlone">

const explainHang = (test: Test): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(Switches.whereItHangs(test), (found) =>
    found.length === 0 ? [] : ["The test was run again, until its fibers stood still or its time ran out.", ...found]
  )

const explainSeed = Effect.fnUntraced(function* (
  test: Test,
  hangs: boolean,
  command: string
): Effect.fn.Return<ReadonlyArray<string>> {
  const failure = hangs ? FailedTest.hang : "fails"
  const found = yield* Switches.explain({ ...test, mode: "random", failure, hasPassed: true, namesTimeouts: true })
  const isRepeated = !found.includes(Switches.outlivingState)
  return [
    ...(hangs && isRepeated && found.length > 0 ? ["The test hangs in this order of fibers."] : []),
    ...found,
    command,
    ...(isRepeated ? [ifItPasses] : [])
  ]
})

/** The search runs in this process, so it cannot see whether a failure depends on the runs before it. */
const ifItPasses = "If that passes, it lacks this run's configuration, or state that earlier runs have left in a layer."
