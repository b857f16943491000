/** Finds when a planted bug went wrong, in the first seed that shows it. */
import { Effect } from "effect"
import { execute, Programs, reportOf } from "../../plan/execute.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { mainProblem } from "../../plan/TestReport.ts"
import { failureOf, tryFuture } from "../../search/tryFuture.ts"
import * as TurningPoint from "../../search/TurningPoint.ts"
import * as SimulatedTest from "../../run/SimulatedTest.ts"
import * as Simulation from "../../run/Simulation.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { Bug } from "./bugs.ts"

/** The run and its answer. Dies if none of forty seeds fails. */
export const firstFailure = Effect.fn("firstFailure")(function* ({ nodes, options: settings, workload }: Bug) {
  const behaviour = yield* Simulation.load(nodes())
  for (let seed = 0; seed < 40; seed++) {
    const options = TestOptions.make({ ...settings, seed: String(seed) })
    const plan: TestPlan = {
      challenge: null,
      workload,
      nodes: { kind: "guest", bin: "", args: [], digest: "" },
      options,
      limits: null,
      strict: false
    }
    const found = yield* Effect.gen(function* () {
      const record = yield* execute(plan)
      const problem = mainProblem(reportOf(plan, record))
      const failure = problem && failureOf(plan, record.history, problem)
      return failure === undefined
        ? undefined
        : {
            record,
            point: yield* TurningPoint.find(
              failure,
              { ...record, ...options },
              (future) => Effect.map(tryFuture(plan, failure, future), ({ fails }) => fails),
              { concurrency: 1, onFound: () => Effect.void }
            )
          }
    }).pipe(
      Effect.provideService(Programs, (_plan, setting) =>
        SimulatedTest.run(behaviour, workloads[workload], options, setting)
      )
    )
    if (found !== undefined) {
      return found
    }
  }
  return yield* Effect.die(new Error("no seed fails"))
})
