/**
 * All workloads by name. Flags, `check` and types are derived from this list. To add a workload, write its file in this
 * folder and add a line here.
 */
import { Schema } from "effect"
import { type CheckOptions, defaultOptions, type Verdict } from "../checkers/Verdict.ts"
import { composite, type CompositeResults } from "../checkers/Composite.ts"
import type { History } from "../record/History.ts"
import { broadcast, gSet } from "./Broadcast.ts"
import { gCounter, pnCounter } from "./Counter.ts"
import * as Echo from "./Echo.ts"
import * as Kafka from "./Kafka.ts"
import * as LinKv from "./LinKv.ts"
import * as TxnListAppend from "./TxnListAppend.ts"
import * as TxnRwRegister from "./TxnRwRegister.ts"
import * as UniqueIds from "./UniqueIds.ts"
import type { AnyWorkload } from "./Workload.ts"

/** Every workload, by its name in Maelstrom. */
export const workloads = {
  echo: Echo.workload,
  "unique-ids": UniqueIds.workload,
  broadcast,
  "g-counter": gCounter,
  "pn-counter": pnCounter,
  "g-set": gSet,
  kafka: Kafka.workload,
  "lin-kv": LinKv.workload,
  "txn-list-append": TxnListAppend.workload,
  "txn-rw-register": TxnRwRegister.workload
} as const satisfies { readonly [name: string]: AnyWorkload }

export type WorkloadName = keyof typeof workloads

/** The names of all workloads, in the order above. */
export const workloadNames = Object.keys(workloads) as ReadonlyArray<WorkloadName>

export const WorkloadName = Schema.Literals(workloadNames)

/** The workload that Maelstrom tests by default. */
export const defaultOfMaelstrom: WorkloadName = "lin-kv"

/** The results of a workload's checker. */
export type WorkloadResults<Name extends WorkloadName = WorkloadName> = (typeof workloads)[Name]["results"]["Type"]

/**
 * Checks a run of a workload with the workload's checker and those that all workloads share. The results are
 * Maelstrom's without `net` and `timeline`, which need more than a history.
 */
export const check = <Name extends WorkloadName>(
  workload: Name,
  history: History,
  options: Partial<CheckOptions> = {}
): Verdict<CompositeResults<WorkloadResults<Name>>> => {
  const composed: AnyWorkload = workloads[workload]
  return composite<WorkloadResults<Name>>(composed)(history, { ...defaultOptions, ...options })
}
