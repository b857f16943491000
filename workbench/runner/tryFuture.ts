/** Runs other futures of a failed run, and tells whether they fail in the same way. */
import { Effect, Schema } from "effect"
import type { Anomaly } from "../engine/checkers/Verdict.ts"
import { canonical } from "../engine/json/JsonValue.ts"
import { judge } from "../engine/run/TestResult.ts"
import type { Future } from "../engine/simulation/Seeds.ts"
import { workloads } from "../engine/workloads/Workloads.ts"
import { execute } from "./execute.ts"
import type { TestPlan } from "./TestPlan.ts"
import { mainProblem, problemsOf, type TestReport } from "./TestReport.ts"

/** How a run failed: the name of its first anomaly, and the values that this is about, if any. */
export const Failure = Schema.Struct({ name: Schema.String, about: Schema.Array(Schema.String) })
export interface Failure extends Schema.Schema.Type<typeof Failure> {}

/** The failure that futures are compared with; undefined if the run has no verdict or is only over a limit. */
export const failureOf = (report: TestReport): Failure | undefined => {
  const wrong = mainProblem(report)
  return wrong && { name: wrong.name, about: aboutOf(report.workload, wrong) }
}

const aboutOf = (workload: TestPlan["workload"], { about, operations }: Anomaly): ReadonlyArray<string> => {
  const { written = () => [] } = workloads[workload]
  return about === undefined
    ? operations.flatMap(written).map(({ key, value }) => canonical(key === undefined ? value : [key, value]))
    : [canonical(about)]
}

/** Whether a future fails like the run, and when its history began. */
export const TriedFuture = Schema.Struct({ fails: Schema.Boolean, originNanos: Schema.Finite })
export interface TriedFuture extends Schema.Schema.Type<typeof TriedFuture> {}

/** Runs a future of a plan, or the plan itself. It fails alike if it has the same anomaly about the same value. */
export const tryFuture = Effect.fn("tryFuture")(
  function* (plan: TestPlan, failure: Failure, future?: Future) {
    const { options, strict, workload } = plan
    const record = yield* execute(plan, { future })
    const fails = problemsOf({ ...judge(workload, options, record, { strict }), strict }).some(
      (anomaly) =>
        anomaly.name === failure.name &&
        (failure.about.length === 0 || aboutOf(workload, anomaly).some((value) => failure.about.includes(value)))
    )
    return { fails, originNanos: record.originNanos }
  },
  // A node that fails has another bug.
  Effect.catchTag("NodeFailed", () => Effect.succeed({ fails: false, originNanos: 0 }))
)
