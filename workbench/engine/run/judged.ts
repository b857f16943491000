/** The one way from what a test has left behind to its verdict with proofs. */
import * as Evidence from "../evidence/Evidence.ts"
import { found } from "../findings/Finding.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { TestRecord } from "./TestProgram.ts"
import { judgeBy, type Options } from "./TestResult.ts"

/** Judges a record, and selects the smallest proof for each kind of anomaly, and for too many messages. */
export const judged = (workload: AnyWorkload, options: TestOptions, record: TestRecord, judging: Options) => {
  const result = judgeBy(workload, options, record, judging)
  const run = { ...record, ...options, workload }
  const excess = result.limits.flatMap(({ id, limit, measured, ok }) =>
    ok || id !== "serverMessagesPerOperation" || measured === undefined || record.stopped
      ? []
      : found({ kind: "too-many-messages", measured, limit })
  )
  const [traffic] = Evidence.select(excess, run)
  return {
    result,
    warnings: Evidence.select(result.warnings, run),
    anomalies: Evidence.select(result.anomalies, run),
    ...(traffic !== undefined && { traffic })
  }
}
