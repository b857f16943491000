/** Real files outlive a run, so a right node may start with the data of an earlier test. Such a run has no verdict. */
import type { CheckOptions } from "../checkers/Verdict.ts"
import { list } from "../data/list.ts"
import type { History } from "../record/History.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import type { Doubt } from "./Doubt.ts"

/** The doubt about a run on real files. Undefined if its nodes seem to have started empty. */
export const doubt = (workload: AnyWorkload, history: History, options: CheckOptions): Doubt | undefined => {
  const suspicion = workload.earlierData?.(workload, history, options)
  if (suspicion === undefined) {
    return undefined
  }
  const { explains, node, values } = suspicion
  const problem =
    `seems to have started with the files of an earlier test: it returned ${list([...new Set(values)].slice(0, 3).map(String))}, ` +
    "which no client had written yet, so the run has no verdict. Delete the node's files before each run, and test one seed at a time"
  return ({ anomalies }) => {
    const findings = anomalies.flatMap(({ finding }) => finding ?? [])
    return findings.length > 0 && explains(findings) ? { node, problem } : undefined
  }
}
