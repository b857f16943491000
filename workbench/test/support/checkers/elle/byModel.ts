/** Judges histories of transactions by one model at a time, and lists the models that are defined by visibility. */
import type { ConsistencyModelName } from "../../../../checkers/elle/ConsistencyModel.ts"
import type { History } from "../../../../record/History.ts"
import { check } from "../../../../workloads/TxnRwRegister.ts"

export const session = ["read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"] as const
export const atomic = ["monotonic-atomic-view", "read-atomic", "causal-cerone"] as const
export const models = [...session, "PRAM", "causal", ...atomic] as const

export const judged = (model: ConsistencyModelName, history: History) =>
  check(history, { consistencyModels: [model], concurrency: 3, nodeCount: 3 })

// A graph without dependencies is not an anomaly of any model.
export const found = (model: ConsistencyModelName, history: History) =>
  judged(model, history).anomalies.flatMap(({ name }) => (name === "empty-transaction-graph" ? [] : [name]))
