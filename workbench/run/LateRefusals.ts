/**
 * Refusals that arrive after their clients have timed out. Clients that wait longer would know that the operations
 * failed, so the history also has to be right if none of them took place.
 */
import type { Body } from "../../src/protocol/Message.ts"
import { fromBody } from "../../src/protocol/RpcError.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { index as indexed, type Setting } from "../explain/IndexedRun.ts"
import { because } from "../checkers/findings/Finding.ts"
import { type Call, calls, entries, type History, nodeName, type Operation } from "../record/History.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { TestRecord } from "./TestProgram.ts"

/** The first anomaly that a valid history would have if clients had waited for every refusal. */
export const anomalies = (
  workload: Pick<AnyWorkload, "check" | "setup">,
  record: TestRecord,
  options: TestOptions
): ReadonlyArray<Anomaly> => {
  const refused = find({ ...record, ...options, workload })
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

/** The operations that timed out and whose only reply was a definite error. */
const find = (setting: Setting): ReadonlyArray<Call> => {
  if (!setting.history.some(isTimeout)) {
    return []
  }
  const unanswered = calls(setting.history).filter(({ completion }) => completion && isTimeout(completion))
  const { requestsOf, trace } = indexed(setting)
  return unanswered.filter((call) => {
    const answers = requestsOf(call).slice(0, 1).flatMap(trace.repliesTo)
    return answers.length > 0 && answers.every(({ message: { body } }) => isDefinite(body))
  })
}

const isTimeout = ({ error, type }: Operation): boolean => type === "info" && error === "net-timeout"

const isDefinite = (body: Body): boolean =>
  body.type === "error" && fromBody({ type: "error", text: "", code: Number(body["code"]) }).definite

/** The history in which the given operations failed. */
const failed = (history: History, calls: ReadonlyArray<Call>): History => {
  const completions = new Set(calls.map(({ completion }) => completion))
  return history.map((operation) => (completions.has(operation as never) ? { ...operation, type: "fail" } : operation))
}
