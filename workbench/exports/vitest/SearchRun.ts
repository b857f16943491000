/**
 * One of Vitest's repeats that serves a search. A search cannot wait for Vitest's timeout in each run, so the test
 * counts as hanging once no fiber has run for `quietMillis`, or just before that timeout.
 */
import { clearTimeout, setInterval, setTimeout } from "node:timers"
import type { RunnerTestCase } from "vitest"
import type { FiberOrder } from "../../world/time/FiberOrder.ts"
import type { DefaultScheduler } from "./DefaultScheduler.ts"
import * as FailedTest from "./FailedTest.ts"
import * as PendingWork from "./PendingWork.ts"
import { realMillis } from "./RealWork.ts"

/** How long the teardown of a stopped run waits for the run's real timers and I/O. */
const maxWaitMillis = 5000

const obstacles = {
  setUp: "The test's failure has no explanation, because its set-up failed in a further run.",
  skip: "The test's failure has no explanation, because it was skipped in a further run.",
  work: "The test's failure has no explanation, because real timers or I/O could wake further runs after their teardown."
}

export class SearchRun {
  readonly order: FiberOrder | undefined
  /** Says why the search must end after this run. */
  obstacle: string | undefined
  /** The time of the set-up and the teardown, once both have ended. */
  hookMillis = 0
  readonly #task: RunnerTestCase
  readonly #scheduler: DefaultScheduler
  readonly #quietMillis: number
  readonly #controller = new AbortController()
  readonly #outcome = Promise.withResolvers<string | undefined>()
  readonly #tornDown = Promise.withResolvers<void>()
  readonly #timers: Array<NodeJS.Timeout> = []
  /** When the set-up or the teardown began. */
  #hooksBeganAt = 0
  #work: PendingWork.PendingWork | undefined
  /** Defined once the test's function has ended or was stopped. The teardown waits for this promise. */
  #settled: Promise<void> | undefined

  constructor(task: RunnerTestCase, scheduler: DefaultScheduler, order: FiberOrder | undefined, quietMillis: number) {
    this.#task = task
    this.#scheduler = scheduler
    this.order = order
    this.#quietMillis = quietMillis
  }

  /** The name of the run's failure. A hang is reported while the fibers still wait, so that a trace has their lines. */
  get outcome(): Promise<string | undefined> {
    return this.#outcome.promise
  }

  /** Surrounds the run with its set-up and its teardown. */
  async around(runTest: () => Promise<void>): Promise<void> {
    const { context } = this.#task
    const { signal: own } = context
    // Vitest 5.0 listens only to the test's first signal, which stays aborted after a timeout.
    this.#controller.signal.addEventListener("abort", () => own.dispatchEvent(new Event("abort")))
    Object.assign(context, { signal: this.#controller.signal })
    this.#hooksBeganAt = realMillis()
    await runTest()
    await this.beforeTeardown()
    this.hookMillis += realMillis() - this.#hooksBeganAt
    Object.assign(context, { signal: own })
    const result = this.#task.result!
    if (Reflect.get(result, "pending") === true || result.state === "skip") {
      this.obstacle = obstacles.skip
      // Vitest would report the failed test as skipped.
      Object.assign(result, { state: "fail", pending: false })
    } else if (this.#work === undefined) {
      this.obstacle = obstacles.setUp
    }
    this.#outcome.resolve(result.state === "fail" ? "fails" : undefined)
    this.#tornDown.resolve()
  }

  /** Starts to watch for a hang, once the test is set up. */
  begin(): void {
    this.hookMillis = realMillis() - this.#hooksBeganAt
    const reportHang = (): void => this.#outcome.resolve(FailedTest.hang)
    let { operations } = this.#scheduler
    const check = (): void => {
      if (operations === this.#scheduler.operations) {
        reportHang()
      }
      operations = this.#scheduler.operations
    }
    this.#timers.push(setInterval(check, this.#quietMillis))
    if (this.#task.timeout > 0) {
      // Vitest's own timeout would make the hang look like another failure.
      this.#timers.push(setTimeout(reportHang, Math.min(0.8 * this.#task.timeout, 2 ** 30)))
    }
    this.#work = PendingWork.watch()
  }

  /** Aborts the test if it still runs, and waits for the end of its teardown. */
  stop(): Promise<void> {
    if (this.#settled === undefined) {
      this.#scheduler.order = undefined
      this.#controller.abort()
    }
    return this.#tornDown.promise
  }

  beforeTeardown(): Promise<void> {
    return (this.#settled ??= this.#settle())
  }

  /** An aborted test needs its set-up for its finalizers. If it ignores its signal, it may even continue. */
  async #settle(): Promise<void> {
    this.#hooksBeganAt = realMillis()
    this.#timers.forEach(clearTimeout)
    if (this.#controller.signal.aborted && (await this.#work?.endsWithin(maxWaitMillis)) === false) {
      this.obstacle = obstacles.work
    }
    this.#work?.close()
  }
}
