/**
 * Refusals that arrive after their clients have timed out. Clients that wait longer would know that the operations
 * failed, so the history also has to be right if none of them took place.
 */
import { fromBody } from "../../src/protocol/RpcError.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import type { ReportedError } from "../data/Bodies.ts"
import { index as indexed, type Setting } from "../explain/IndexedRun.ts"
import { because, found } from "../checkers/findings/Finding.ts"
import { type Call, calls, entries, type History, nodeName, type Operation } from "../record/History.ts"
import { bodyOf } from "../record/Trace.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { TestRecord } from "./TestProgram.ts"

/**
 * The errors that clients could not have read if they had waited for them, and the first anomaly that a valid history
 * would have if clients had waited for every refusal.
 */
export const anomalies = (
  workload: Pick<AnyWorkload, "check" | "setup">,
  record: TestRecord,
  options: TestOptions
): ReadonlyArray<Anomaly> => {
  const late = find({ ...record, ...options, workload })
  const refused = late.flatMap(({ call, errors }) => (errors.every(isDefinite) ? [call] : []))
  return [...late.flatMap((each) => malformed(each, options)), ...withoutRefused(workload, record, options, refused)]
}

const malformed = ({ call, errors }: Late, options: TestOptions): ReadonlyArray<Anomaly> => {
  const { problem } = errors.find(({ code }) => code === undefined) ?? {}
  const facts = { node: nodeName(call.invocation, options), f: call.invocation.f, isLate: true } as const
  return problem === undefined
    ? []
    : [found({ kind: "malformed-reply", ...facts, problem: `it is a late error whose ${problem}` }, entries(call))]
}

const withoutRefused = (
  workload: Pick<AnyWorkload, "check">,
  record: TestRecord,
  options: TestOptions,
  refused: ReadonlyArray<Call>
): ReadonlyArray<Anomaly> => {
  const anomalyWithout = (calls: ReadonlyArray<Call>): Anomaly | undefined =>
    calls.length === 0 ? undefined : workload.check(failed(record.history, calls), options).anomalies[0]
  const anomaly = anomalyWithout(refused)
  if (anomaly === undefined) {
    return []
  }
  const alone = refused.find((call) => anomalyWithout([call]) !== undefined)
  const { invocation } = alone ?? refused[0]!
  const { f, value } = invocation
  const others = alone === undefined ? refused.length - 1 : 0
  const explained = because(anomaly, { kind: "late-refusal", node: nodeName(invocation, options), f, value, others })
  const shown = new Set(anomaly.operations.map(({ index }) => index))
  const own = alone === undefined ? [] : entries(alone).filter(({ index }) => !shown.has(index))
  return [{ ...explained, operations: [...own, ...anomaly.operations] }]
}

/** An operation that timed out, and whose only replies were these errors. */
interface Late {
  readonly call: Call
  readonly errors: ReadonlyArray<ReportedError>
}

const find = (setting: Setting): ReadonlyArray<Late> => {
  if (!setting.history.some(isTimeout)) {
    return []
  }
  const unanswered = calls(setting.history).filter(({ completion }) => completion && isTimeout(completion))
  const { requestsOf, trace } = indexed(setting)
  return unanswered.flatMap((call) => {
    const answers = requestsOf(call).slice(0, 1).flatMap(trace.repliesTo)
    const errors = answers.flatMap((answer) => bodyOf(answer).error ?? [])
    return errors.length > 0 && errors.length === answers.length ? { call, errors } : []
  })
}

const isTimeout = ({ error, type }: Operation): boolean => type === "info" && error === "net-timeout"

const isDefinite = ({ code }: ReportedError): boolean =>
  code !== undefined && fromBody({ type: "error", code }).definite

/** The history in which the given operations failed. */
const failed = (history: History, calls: ReadonlyArray<Call>): History => {
  const completions = new Set(calls.map(({ completion }) => completion))
  return history.map((operation) => (completions.has(operation as never) ? { ...operation, type: "fail" } : operation))
}
