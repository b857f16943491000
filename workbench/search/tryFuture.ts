/** Runs other futures of a failed run, and tells whether they fail in the same way. */
import { Effect, Schema } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import type { History, Operation } from "../record/History.ts"
import { completions, invocations, isClientOperation, nodeName } from "../record/History.ts"
import { canonical } from "../data/JsonValue.ts"
import { judge } from "../run/TestResult.ts"
import type { Future } from "../world/time/Seeds.ts"
import { workloads } from "../workloads/Workloads.ts"
import { execute } from "../plan/execute.ts"
import type { TestPlan } from "../plan/TestPlan.ts"
import { problemsOf } from "../plan/TestReport.ts"
import type { Failure } from "./TurningPoint.ts"

/** The failure of a run that its futures are compared with, given its first problem. */
export const failureOf = (plan: TestPlan, history: History, anomaly: Anomaly): Failure => {
  const about = aboutOf(plan, anomaly)
  const write = invocations(history).find((each) => writtenBy(plan, each).some((value) => about.includes(value)))
  const read = lastRead(plan, history, anomaly)
  return {
    name: anomaly.name,
    about,
    ...(write && { writtenNanos: write.time }),
    ...(read && { readNanos: read.time })
  }
}

const aboutOf = (plan: TestPlan, { about, operations }: Anomaly): ReadonlyArray<string> =>
  about === undefined ? operations.flatMap((each) => writtenBy(plan, each)) : [canonical(about)]

const writtenBy = ({ workload }: TestPlan, operation: Operation): ReadonlyArray<string> =>
  (workloads[workload].written?.(operation) ?? []).map(({ key, value }) =>
    canonical(key === undefined ? value : [key, value])
  )

/** The last read that returned the value of an anomaly from the node that lacks it in the proof. */
const lastRead = ({ options }: TestPlan, history: History, { about, operations }: Anomaly): Operation | undefined => {
  const holds = ({ value }: Operation): boolean => Array.isArray(value) && value.includes(about)
  // A proof lists its reads by time, so the last read may be that of another node, which holds the value.
  const lacking = operations.filter(isClientOperation).findLast((each) => !holds(each))
  return (
    lacking &&
    completions(history).findLast(
      (each) => each.index < lacking.index && nodeName(each, options) === nodeName(lacking, options) && holds(each)
    )
  )
}

/** Whether a future fails like the run, and when its history began. */
export const TriedFuture = Schema.Struct({ fails: Schema.Boolean, originNanos: Schema.Finite })
export interface TriedFuture extends Schema.Schema.Type<typeof TriedFuture> {}

/** Runs a future of a plan, or the plan itself. It fails alike if it has the same anomaly about the same value. */
export const tryFuture = Effect.fn("tryFuture")(
  function* (plan: TestPlan, failure: Failure, future?: Future) {
    const { options, strict, workload } = plan
    const record = yield* execute(plan, { future })
    const { about, name, readNanos } = failure
    const fails = problemsOf({ ...judge(workload, options, record, { strict }), strict }).some(
      (anomaly) =>
        anomaly.name === name &&
        (about.length === 0 || aboutOf(plan, anomaly).some((value) => about.includes(value))) &&
        // A node that still returns the value later has lost it on another occasion.
        (readNanos === undefined || (lastRead(plan, record.history, anomaly)?.time ?? 0) <= readNanos)
    )
    return { fails, originNanos: record.originNanos }
  },
  // A node failure is a different bug.
  Effect.catchTag("NodeFailed", () => Effect.succeed({ fails: false, originNanos: 0 }))
)
