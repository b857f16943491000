/**
 * The checker of sets judges the last successful read. If no final read succeeds, that is an early read, which a value
 * need not have reached yet.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { canonical } from "../data/JsonValue.ts"
import type { Call } from "../record/History.ts"
import { endOf, type Run } from "./IndexedRun.ts"
import type { Trail } from "./Trails.ts"

/** Whether a value counts as lost because of an early read: the run has final reads, and none of them succeeded. */
export const isJudged = ({ calls, finalTime, isFinal }: Run, { finding }: Anomaly): boolean =>
  finding?.kind === "lost" &&
  finalTime < Infinity &&
  !calls.some((call) => isFinal(call) && call.completion?.type === "ok")

/** The fact that is listed below the steps if an early read {@link isJudged}. */
export const fact = "No final read succeeded, so the checker judged an earlier read."

/** Whether the early read is proved to be allowed: the value cannot have reached its node, which has lost no value. */
export const isAllowed = (run: Run, { finding }: Anomaly, trails: ReadonlyArray<Trail>): boolean =>
  finding?.kind === "lost" &&
  finding.alike === undefined &&
  trails.length > 0 &&
  trails.every(({ answer, informed }) => !informed.has(answer.message.src) && !hasLostValue(run, answer.message.src))

/** Whether the last read of a node lacks a value that this node had acknowledged or returned before. */
const hasLostValue = ({ calls, nodeOf, workload }: Run, node: string): boolean => {
  const succeeded = calls.filter((call) => nodeOf(call) === node && call.completion?.type === "ok")
  const valuesOf = (call: Call): ReadonlyArray<string> =>
    isRead(call)
      ? [call.completion!.value].flat().map((value) => canonical(value))
      : (workload.written?.(call.invocation) ?? []).map(({ value }) => canonical(value))
  const last = succeeded.findLast(isRead)
  const kept = new Set(last && valuesOf(last))
  return succeeded.some(
    (call) => last && endOf(call) <= last.invocation.time && valuesOf(call).some((value) => !kept.has(value))
  )
}

const isRead = ({ invocation }: Call): boolean => invocation.f === "read"
