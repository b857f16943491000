/**
 * The problem that every smaller run must keep. It is usually the main problem of the whole run.
 *
 * "No read operation succeeded" is the exception in a workload of registers. Once the writes are removed, a correct
 * node refuses every read and every cas too. So such refusals show a bug only if the checker finds one of them wrong.
 */
import { checkStats } from "../../checkers/Composite.ts"
import { byWeight, isUntested } from "../../checkers/findings/Finding.ts"
import type { Anomaly } from "../../checkers/Verdict.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import { mainProblem, problemsOf, type TestReport } from "../../plan/TestReport.ts"
import type { History, Operation } from "../../record/History.ts"
import { type WorkloadName, workloads } from "../../workloads/Workloads.ts"

/** The problem to shrink a run for. Undefined if no problem of the run shows a bug. */
export const of = (report: TestReport, history: History): Evidence | undefined => {
  const { anomalies, workload } = report
  const main = mainProblem(report)
  if (main === undefined || !mayRestOnRefusals(workload, main)) {
    return main
  }
  const kind = main.finding?.kind === "never-succeeded" ? main.finding.f : undefined
  const wasRefused = history.some((each) => each.f === kind && isRefusal(each))
  const wrongRefusals = wasRefused ? anomalies.filter(({ name }) => name === "wrong-refusal") : []
  const tested = byWeight(problemsOf(report)).filter((each) => !isUntested(each))
  return [...wrongRefusals, ...tested].find((each) => showsBug(workload, history, each))
}

/** Whether an anomaly remains if the refusals that a correct node may give are left out of the history. */
export const showsBug = (workload: WorkloadName, history: History, anomaly: Anomaly): boolean =>
  !mayRestOnRefusals(workload, anomaly) ||
  checkStats(history.filter((each) => !isRefusal(each))).results.validity === false

const mayRestOnRefusals = (workload: WorkloadName, anomaly: Anomaly): boolean =>
  workloads[workload].functions.includes("cas") && anomaly.name === "never-succeeded" && !isUntested(anomaly)

/** Whether an operation has an error that is the right answer for some content of its key. */
const isRefusal = ({ error, f }: Operation): boolean => Array.isArray(error) && refusals[f]?.includes(error[0]) === true

const refusals: Record<string, ReadonlyArray<string>> = {
  read: ["key-does-not-exist"],
  cas: ["key-does-not-exist", "precondition-failed"]
}
