/** Runs the challenges of `glomers test all` on all cores, while the command prints their results in order. */
import { Deferred, Effect, Fiber, Stream, SubscriptionRef } from "effect"
import { CannotRun } from "../../plan/CannotRun.ts"
import { isJudged, type RunOutcome } from "../../plan/RunOutcome.ts"
import { isSimulated, type TestPlan } from "../../plan/TestPlan.ts"
import type { RunFailed, TestReport } from "../../plan/TestReport.ts"
import { notStarted, type Progress } from "../../run/TestProgram.ts"
import * as RunFolder from "../../stored-runs/RunFolder.ts"
import type { Output } from "../output/Output.ts"
import * as ProgressLine from "../output/ProgressLine.ts"
import * as ThreadPool from "../threads/ThreadPool.ts"

/** Whether plans can run at the same time. Runs in real time would delay each other, and printed logs would mix. */
export const isPossible = (plans: ReadonlyArray<TestPlan>, { logNetRecv, logNetSend, logStderr }: Output): boolean =>
  plans.length > 1 && plans.every(({ nodes }) => isSimulated(nodes)) && !(logStderr || logNetSend || logNetRecv)

/** Starts the plans in their order, each as soon as a core is free. The threads end with the scope. */
export const start = Effect.fn("ParallelRuns.start")(function* (plans: ReadonlyArray<TestPlan>, output: Output) {
  const pool = yield* ThreadPool.makeFor(plans.length)
  const runs = yield* Effect.forEach(plans, (plan) =>
    Effect.all({
      plan: Effect.succeed(plan),
      progress: SubscriptionRef.make(notStarted),
      result: Deferred.make<TestReport, CannotRun | RunFailed>()
    })
  )
  const running = yield* Effect.forEach(
    runs,
    ({ plan, progress, result }) => Deferred.into(pool.run(plan, output, progress), result),
    { concurrency: pool.size, discard: true }
  ).pipe(Effect.forkScoped)
  const done = (): number => runs.filter(({ result }) => Deferred.isDoneUnsafe(result)).length

  return {
    /** Waits for the run of one of the plans, and copies the run's progress to `shown` meanwhile. */
    join: (plan: TestPlan, _: Output, shown?: SubscriptionRef.SubscriptionRef<Progress>) => {
      const { progress, result } = runs.find((run) => run.plan === plan)!
      const copy = Stream.runForEach(SubscriptionRef.changes(progress), (now) =>
        shown === undefined ? Effect.void : SubscriptionRef.set(shown, now)
      )
      return Effect.raceFirst(Deferred.await(result), Effect.andThen(copy, Effect.never))
    },

    /** Describes the progress of one run, and adds how many runs are done. */
    shown: (plan: TestPlan): ProgressLine.Shown<Progress> => {
      const own = ProgressLine.ofTest(plan)
      return { ...own, describe: (now) => `${own.describe(now)}; ${done()} of ${runs.length} done` }
    },

    /** Stops the remaining runs. The links `latest` then follow the order of `outcomes`, whichever run ended last. */
    finish: Effect.fnUntraced(function* (outcomes: ReadonlyArray<RunOutcome>) {
      yield* Fiber.interrupt(running)
      const folders = outcomes.flatMap((outcome) => (isJudged(outcome) ? outcome : outcome.remains)?.stored ?? [])
      yield* Effect.forEach(folders, RunFolder.markLatest, { discard: true }).pipe(Effect.mapError(CannotRun.because))
    })
  }
})
