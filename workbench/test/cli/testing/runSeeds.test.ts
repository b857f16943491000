import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import * as ThreadPool from "../../../cli/threads/ThreadPool.ts"
import { execute, reportOf } from "../../../plan/execute.ts"
import { seedOf, type TestPlan } from "../../../plan/TestPlan.ts"
import { RunFailed, type TestReport } from "../../../plan/TestReport.ts"
import * as Tally from "../../../search/Tally.ts"
import { invoke } from "../../support/cli/Invocation.ts"

/** Runs seeds from 1 to `last` on two threads, whose outcomes `run` supplies. */
const withOutcomes = (last: number, run: (plan: TestPlan) => Effect.Effect<TestReport, RunFailed>) =>
  invoke(["test", "1", "--strict", "--time-limit", "1", "--seeds", `1..${last}`]).pipe(
    Effect.provideService(ThreadPool.Factory, () =>
      Effect.succeed({ size: 2, run } as unknown as ThreadPool.ThreadPool)
    )
  )

const evidence = (name: string) => ({ name, message: "", count: 1, operations: [], messages: [], messagesLeftOut: 0 })

/** The report of a real run, with other findings. */
const finding = Effect.fnUntraced(function* (plan: TestPlan, anomalies: Array<string>, warnings: Array<string>) {
  const report = reportOf(plan, yield* Effect.orDie(execute(plan)))
  const results = { ...report.results, validity: anomalies.length === 0 }
  return { ...report, valid: false, results, anomalies: anomalies.map(evidence), warnings: warnings.map(evidence) }
})

/** The report of a real run, as if the checker had not come to a verdict. */
const undecided = (plan: TestPlan) =>
  Effect.map(finding(plan, ["undecided"], []), (report) => ({
    ...report,
    results: { ...report.results, validity: "unknown" as const }
  }))

const crash = (plan: TestPlan) => {
  const run = { challenge: "1", workload: "echo", strategy: null, seed: seedOf(plan) } as const
  return Effect.fail(new RunFailed({ ...run, node: "n0", problem: "exited with code 1", log: [] }))
}

const why = (runs: number) => Tally.whyHopeless({ ...Tally.none, runs, unjudged: 5 })

layer(NodeServices.layer, { excludeTestServices: true })("the summary of many seeds", (it) => {
  it.effect("takes its seed and its rate from the worst kind of failure", () =>
    Effect.gen(function* () {
      const anomalies = [[], ["never-succeeded"], ["never-succeeded", "nonlinearizable"], ["nonlinearizable"], []]
      const { stdout } = yield* withOutcomes(5, (plan) =>
        finding(plan, anomalies[seedOf(plan) - 1]!, ["unanswered-final-read"])
      )
      assert.include(stdout, "The worst kind of failure is nonlinearizable, in 2 of 5 runs.")
      assert.match(stdout, /^After a fix, first repeat the failed seed: .* --seed 3$/m)
      assert.include(stdout, "the bug shows in at least 3.2 % of runs")
    })
  )

  it.effect("speaks of no bug and gives no bound if the runs are only valid or unknown", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* withOutcomes(3, (plan) =>
        seedOf(plan) === 2
          ? Effect.map(Effect.orDie(execute(plan)), (record) => reportOf(plan, record))
          : undecided(plan)
      )
      assert.strictEqual(code, 1)
      assert.include(stdout, "in all: 1 of 3 valid, 0 not valid, 2 unknown")
      assert.include(stdout, "Runs with an unknown verdict neither show a bug nor rule one out")
      assert.notMatch(stdout, /the bug|confidence|After a fix/)
    })
  )

  it.effect("takes its seed from a run that is not valid, and not from an unknown run", () =>
    Effect.gen(function* () {
      const { stdout } = yield* withOutcomes(3, (plan) =>
        seedOf(plan) === 3 ? finding(plan, [], ["unanswered-final-read"]) : undecided(plan)
      )
      assert.match(stdout, /^After a fix, first repeat the failed seed: .* --seed 3$/m)
    })
  )

  it.effect("says that a node failed, and not that the test could not run", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* withOutcomes(3, (plan) =>
        seedOf(plan) === 1 ? finding(plan, ["lost"], []) : crash(plan)
      )
      assert.strictEqual(code, 1)
      assert.include(stdout, "seed 2, no verdict: n0 exited with code 1")
      assert.include(stdout, "in all: 0 of 3 valid, 1 not valid, 2 without a verdict")
    })
  )

  it("does not deny the verdict of a run that ended after the test gave up", () => {
    assert.strictEqual(why(5), "none of the first 5 runs came to a verdict")
    assert.strictEqual(why(6), "5 of the first 6 runs came to no verdict")
  })
})
