/** The one way from what a test has left behind to its verdict with proofs. */
import * as Evidence from "../evidence/Evidence.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { TestRecord } from "./TestProgram.ts"
import { judgeBy, type Options, type TestResult } from "./TestResult.ts"

/** Judges a record, and selects the smallest proof for each kind of anomaly. */
export const judged = (
  workload: AnyWorkload,
  options: TestOptions,
  record: TestRecord,
  judging: Options
): Record<"anomalies" | "warnings", ReadonlyArray<Evidence.Evidence>> & { readonly result: TestResult<any> } => {
  const result = judgeBy(workload, options, record, judging)
  const run = { ...record, ...options, workload }
  return {
    result,
    anomalies: Evidence.select(result.anomalies, run),
    warnings: Evidence.select(result.warnings, run)
  }
}
