/**
 * A run that is not valid has no verdict if its failure may have a cause that is not the node's: a call that the
 * simulator has refused, or the files of an earlier test. Such a run ends like one whose node has failed.
 */
import { Effect } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { first, found } from "../checkers/findings/Finding.ts"
import type { CheckerResults, CheckOptions, Verdict } from "../checkers/Verdict.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { failureOf, type NodeFailed } from "../world/hosts/NodeFailed.ts"
import * as CaughtRefusal from "./CaughtRefusal.ts"
import type { Doubt } from "./Doubt.ts"
import * as EarlierFiles from "./EarlierFiles.ts"
import type { TestRecord } from "./TestProgram.ts"

interface Result extends Pick<Verdict, "anomalies" | "warnings"> {
  readonly valid: boolean
  readonly results: CheckerResults
}

type Run = readonly [workload: AnyWorkload, options: CheckOptions, record: TestRecord]

/** Replaces the problems of a doubtful result by the failure of a node, and keeps the main problem for its proof. */
export const withhold = <A extends Result>(result: A, strict: boolean, ...run: Run): A => {
  const reason = result.valid ? undefined : doubtOf(...run)?.(result)
  if (reason === undefined) {
    return result
  }
  const failure = found({ kind: "node-failed", ...reason, log: [], isWithheld: true })
  const deciding = first({ ...result, strict })
  const withheld = [...result.anomalies, ...result.warnings].filter(({ name }) => name === deciding?.name)
  const results = { ...result.results, validity: "unknown" }
  return { ...result, results, anomalies: [failure], warnings: [], withheld }
}

/** Fails if the verdict of a run is withheld. A run without a doubt is not judged here. */
export const check = (judge: () => Result, ...run: Run): Effect.Effect<void, NodeFailed> =>
  Effect.suspend(() => {
    const [, , { logs }] = run
    const finding = doubtOf(...run) && judge().anomalies[0]?.finding
    return finding?.kind === "node-failed"
      ? Effect.fail(failureOf(NodeId.make(finding.node), finding.problem, logs[finding.node] ?? []))
      : Effect.void
  })

const doubtOf = (...[workload, options, { hasRealFiles, history, refusal }]: Run): Doubt | undefined =>
  hasRealFiles === true ? EarlierFiles.doubt(workload, history, options) : refusal && CaughtRefusal.doubt(refusal)
